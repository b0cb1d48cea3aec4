package io.milena.http.schema;

import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.schema.SchemaAppendApi.Outcome;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.schema.Change;
import io.milena.schema.Codecs;
import io.milena.schema.Decision;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.wire.handler.PrivateApi;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** The registry as endpoints see it: questions are answered from memory, changes go to the log. */
public final class SchemaStore {

  /** Requests that wait for a thread, for questions and for changes. */
  private static final int WAITING_MAX = 500;

  private static final int THREADS = 4;
  private static final int IDLE_SECONDS = 10;

  private static final int ATTEMPTS_MAX = 50;
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int REPLICAS = 3;

  private final HttpNode node;
  private final KafkaApis apis;
  private final SchemaLog log;
  private final Codecs codecs;

  /** Schemas can take seconds to be compared: not on threads that others wait for. */
  private final Executor questions = threads(THREADS);

  /** Two changes that were decided at once would only be in each other's way. */
  private final Executor changes = threads(1);

  public SchemaStore(HttpNode node, KafkaApis apis) {
    this.node = node;
    this.apis = apis;
    this.log = new SchemaLog(apis, node.metadata());
    this.codecs = new Codecs(node.clock());
  }

  /** What has been read so far. */
  Registry known() {
    return log.state().registry();
  }

  /** Completes once all that is registered now is {@link #known}. */
  CompletionStage<Void> current() {
    return log.loaded().thenCompose(_ -> log.catchUp());
  }

  Codecs codecs() {
    return codecs;
  }

  private static Executor threads(int count) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            count,
            count,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(WAITING_MAX),
            Thread.ofPlatform().daemon().name("milena-schemas-", 0).factory());
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /** Answers from memory. What is refused is looked at once more, in the log's newest state. */
  <T> CompletionStage<T> read(Function<Registry, T> question) {
    CompletableFuture<Void> loaded = log.loaded();
    if (!loaded.isDone()) {
      return loaded.thenCompose(_ -> read(question));
    }
    try {
      return CompletableFuture.completedFuture(question.apply(log.state().registry()));
    } catch (RegistryException _) {
      return log.catchUp().thenApply(_ -> question.apply(log.state().registry()));
    }
  }

  /** The same for what takes a while, such as parsing schemas. */
  <T> CompletionStage<T> work(Function<Registry, T> question) {
    return on(
        questions,
        () -> {
          log.loaded().join();
          try {
            return question.apply(log.state().registry());
          } catch (RegistryException _) {
            log.catchUp().toCompletableFuture().join();
            return question.apply(log.state().registry());
          }
        });
  }

  /** Decides, by all that is in the log, and writes what was decided. */
  <T> CompletionStage<T> change(Function<Registry, Decision<T>> decide) {
    return work(decide)
        .thenCompose(known ->
            known.changes().isEmpty()
                ? CompletableFuture.completedFuture(known.result())
                : on(changes, () -> inTurn(decide)));
  }

  @FunctionalInterface
  private interface Task<T> {
    T run() throws IOException;
  }

  private static <T> CompletionStage<T> on(Executor threads, Task<T> task) {
    try {
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return task.run();
            } catch (IOException failure) {
              throw HttpFailure.of(
                  Errors.LEADER_NOT_AVAILABLE,
                  "%s cannot be written now: %s; send it again"
                      .formatted(SchemaLog.PARTITION, failure.getMessage()));
            }
          },
          threads);
    } catch (RejectedExecutionException _) {
      throw new HttpFailure(503, 503, "too many schemas are being looked at: send it again");
    }
  }

  private <T> T inTurn(Function<Registry, Decision<T>> decide) throws IOException {
    IOException failure = new IOException("other nodes are always quicker");
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      SchemaLog.State state = log.state();
      Decision<T> decision = decide.apply(state.registry());
      if (decision.changes().isEmpty()) {
        return decision.result();
      }
      create();
      Outcome outcome;
      try {
        outcome = append(state.position(), decision.changes());
      } catch (IOException unreachable) {
        outcome = new Outcome(Errors.LEADER_NOT_AVAILABLE, -1);
        failure = unreachable;
      }
      if (outcome.endOffset() >= 0) {
        log.reaches(outcome.endOffset()).join();
        if (outcome.error() == Errors.NONE) {
          return decision.result();
        }
      } else if (outcome.error().exception() instanceof RetriableException) {
        // Another node takes over, or the topic has just been created.
        LockSupport.parkNanos(PAUSE.toNanos());
      } else {
        throw new IOException(outcome.error().message());
      }
    }
    throw failure;
  }

  private Outcome append(long position, List<Change> changes) throws IOException {
    long now = node.clock().wallClockMs();
    SimpleRecord[] records =
        changes.stream()
            .map(each -> new SimpleRecord(now, bytes(each.key()), bytes(each.value())))
            .toArray(SimpleRecord[]::new);
    return Outcome.of(
        node.nodes()
            .ask(
                leader(),
                PrivateApi.SCHEMA_APPEND,
                SchemaAppendApi.VERSION,
                SchemaAppendApi.request(
                    position, MemoryRecords.withRecords(Compression.NONE, records)),
                2 * SchemaAppendApi.TIMEOUT_MS));
  }

  private static byte @Nullable [] bytes(@Nullable String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  private InetSocketAddress leader() throws IOException {
    int id = apis.leader(SchemaLog.PARTITION).orElse(ReplicaSetImage.NO_LEADER);
    NodeImage leader = node.metadata().image().nodes().get(id);
    if (leader == null || leader.fenced()) {
      throw new IOException("it has no leader");
    }
    NodeImage.Endpoint endpoint = leader.endpointForNodes();
    return new InetSocketAddress(endpoint.host(), endpoint.port());
  }

  /** Sees to it that there is a topic to write to, and that it keeps what is written. */
  private void create() {
    MetadataImage image = node.metadata().image();
    String name = SchemaLog.PARTITION.topic();
    if (image.topic(name) != null) {
      String policy =
          image
              .overrides(new ConfigResource(ConfigResource.Type.TOPIC, name))
              .get(TopicConfig.CLEANUP_POLICY_CONFIG);
      if (!TopicConfig.CLEANUP_POLICY_COMPACT.equals(policy)) {
        throw new HttpFailure(
            500,
            50001,
            "the topic %s would lose schemas: set its cleanup.policy to compact".formatted(name));
      }
      return;
    }
    MetadataCommand.NewTopic topic =
        new MetadataCommand.NewTopic(
            name,
            1,
            Math.min(apis.liveNodes().size(), REPLICAS),
            Map.of(),
            Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT),
            false);
    var created =
        node.metadata()
            .submit(new MetadataCommand.CreateTopics(List.of(topic), false))
            .toCompletableFuture()
            .join()
            .topics()
            .getFirst();
    if (created.error() != Errors.NONE && created.error() != Errors.TOPIC_ALREADY_EXISTS) {
      throw new CompletionException(
          HttpFailure.of(created.error(), name + " cannot be created: " + created.message()));
    }
  }
}
