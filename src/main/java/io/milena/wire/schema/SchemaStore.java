package io.milena.wire.schema;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.schema.Change;
import io.milena.schema.Codecs;
import io.milena.schema.Decision;
import io.milena.schema.Registration;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaVersion;
import io.milena.wire.handler.Caller;
import io.milena.wire.schema.SchemaAppendApi.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The registry as those see it who use it: questions are answered from memory, changes go to the
 * log.
 */
public final class SchemaStore {

  /** Requests that wait for a thread, for questions and for changes. */
  private static final int WAITING_MAX = 500;

  private static final int THREADS = 4;
  private static final int IDLE_SECONDS = 10;

  private static final int ATTEMPTS_MAX = 50;
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int REPLICAS = 3;

  /** What schemas may have of the heap. */
  private static final int HEAP_PART = 8;

  /** Settings are kept as trees, which take several times their text. */
  private static final int SETTINGS_WEIGHT = 4;

  /** Confluent's registries elect their writer by this group. */
  private static final String OTHERS_GROUP = "schema-registry";

  private final MetadataService metadata;
  private final Leaders leaders;
  private final Clock clock;
  private final SchemaLog log;
  private final Codecs codecs;

  /** Schemas can take seconds to be compared: not on threads that others wait for. */
  private final Executor questions = threads("schemas", THREADS, WAITING_MAX);

  /** Two changes that were decided at once would only be in each other's way. */
  private final Executor changes = threads("schema-changes", 1, WAITING_MAX);

  SchemaStore(MetadataService metadata, Leaders leaders, Clock clock) {
    this.metadata = metadata;
    this.leaders = leaders;
    this.clock = clock;
    this.log = new SchemaLog(leaders, metadata);
    this.codecs = new Codecs(clock);
  }

  /** What has been read so far. */
  public Registry known() {
    return log.state().registry();
  }

  /** Completes once all that is registered now is {@link #known}. */
  public CompletableFuture<Void> current() {
    return log.loaded().thenCompose(_ -> log.catchUp());
  }

  /** Whether the log has been read for the first time. */
  boolean isLoaded() {
    return log.isLoaded();
  }

  /** What reads and writes the payloads of its schemas. */
  public Codecs codecs() {
    return codecs;
  }

  void close() {
    leaders.close();
  }

  /** They end when there is nothing to do. */
  static Executor threads(String name, int count, int waitingMax) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            count,
            count,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(waitingMax),
            Thread.ofPlatform().daemon().name("milena-" + name + "-", 0).factory());
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /** Answers from memory. What is refused is looked at once more, in the log's newest state. */
  public <T> CompletionStage<T> read(Function<Registry, T> question) {
    CompletableFuture<Void> loaded = log.loaded();
    if (!loaded.isDone()) {
      return loaded.thenComposeAsync(_ -> read(question));
    }
    try {
      return CompletableFuture.completedFuture(question.apply(log.state().registry()));
    } catch (RegistryException | TopicAuthorizationException _) {
      return log.catchUp().thenApplyAsync(_ -> question.apply(known()));
    }
  }

  /** The same for what takes a while, such as parsing schemas. */
  public <T> CompletionStage<T> work(Function<Registry, T> question) {
    return on(
        questions,
        () -> {
          log.loaded().join();
          try {
            return question.apply(log.state().registry());
          } catch (RegistryException | TopicAuthorizationException _) {
            log.catchUp().join();
            return question.apply(log.state().registry());
          }
        });
  }

  /** Decides, by all that is in the log, and writes what was decided. */
  public <T> CompletionStage<T> change(Function<Registry, Decision<T>> decide) {
    return current().thenCompose(_ -> changeUnlessKnown(decide));
  }

  /** The same for a change that adds settings. */
  public <T> CompletionStage<T> set(Function<Registry, Decision<T>> decide) {
    return change(
        registry -> withRoom(registry.settingsLength() * SETTINGS_WEIGHT, decide.apply(registry)));
  }

  /**
   * What this node knows to be so takes no leader: producers register what is there at each start.
   */
  private <T> CompletionStage<T> changeUnlessKnown(Function<Registry, Decision<T>> decide) {
    return work(decide)
        .thenCompose(known ->
            known.changes().isEmpty()
                ? CompletableFuture.completedFuture(known.result())
                : on(changes, () -> inTurn(decide)));
  }

  /**
   * Puts a schema into a subject, unless it has it, if the caller may write to that and see what it
   * refers to.
   */
  public CompletionStage<SchemaVersion> register(
      Caller caller, String subject, Registration.Sent sent) {
    return changeUnlessKnown(registry -> {
      SubjectRights rights = new SubjectRights(caller, registry);
      rights.require(AclOperation.WRITE, subject, sent.content());
      rights.requireReferred(subject, sent.content());
      return withRoom(registry.textLength(), new Registration(registry).register(subject, sent));
    });
  }

  /** Every node has all schemas in its heap. */
  private static <T> Decision<T> withRoom(long takenBytes, Decision<T> decision) {
    if (!decision.changes().isEmpty()
        && takenBytes > Runtime.getRuntime().maxMemory() / HEAP_PART) {
      throw new RegistryException(
          RegistryException.TOO_LARGE,
          "there are %d MB of schemas or of their settings, all that this node's heap is to keep: delete some for good, or give it more heap"
              .formatted(takenBytes >> 20));
    }
    return decision;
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
              throw new LeaderNotAvailableException(
                  "%s cannot be written now: %s; send it again"
                      .formatted(SchemaLog.PARTITION, failure.getMessage()));
            }
          },
          threads);
    } catch (RejectedExecutionException _) {
      throw new RegistryException(
          RegistryException.BUSY, "too many schemas are being looked at: send it again");
    }
  }

  private <T> T inTurn(Function<Registry, Decision<T>> decide) throws IOException {
    requireNoOtherWriter();
    IOException failure = new IOException("other nodes are always quicker");
    Decision<T> perhapsWritten = null;
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      SchemaLog.State state = log.state();
      Decision<T> decision;
      try {
        decision = decide.apply(state.registry());
      } catch (RegistryException refusal) {
        if (perhapsWritten == null || refusal.status() != 404) {
          throw refusal;
        }
        return perhapsWritten.result(); // It is gone, by the attempt whose answer was lost.
      }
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
        perhapsWritten = decision;
        LockSupport.parkNanos(PAUSE.toNanos());
      } else if (outcome.error() == Errors.MESSAGE_TOO_LARGE) {
        throw new RegistryException(
            RegistryException.TOO_LARGE,
            "it is larger than max.message.bytes of the topic _schemas allows");
      } else {
        throw new IOException(outcome.error().message());
      }
    }
    throw failure;
  }

  private Outcome append(long position, List<Change> changes) throws IOException {
    long now = clock.wallClockMs();
    SimpleRecord[] records =
        changes.stream()
            .map(each -> new SimpleRecord(now, bytes(each.key()), bytes(each.value())))
            .toArray(SimpleRecord[]::new);
    return leaders.append(position, MemoryRecords.withRecords(Compression.NONE, records));
  }

  private static byte @Nullable [] bytes(@Nullable String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  /** Confluent's registry believes that it alone writes, and would give out our ids again. */
  private void requireNoOtherWriter() {
    TopicImage groups = metadata.image().topic(Topic.GROUP_METADATA_TOPIC_NAME);
    if (groups == null) {
      return;
    }
    TopicPartition partition =
        new TopicPartition(
            groups.name(), Utils.abs(OTHERS_GROUP.hashCode()) % groups.partitions().size());
    boolean isAtWork =
        leaders
            .ask(
                partition,
                new DescribeGroupsRequestData().setGroups(List.of(OTHERS_GROUP)),
                DescribeGroupsResponseData.class)
            .thenApply(answer ->
                answer.groups().stream()
                    .anyMatch(
                        each -> each.protocolType().equals("sr") && !each.members().isEmpty()))
            .toCompletableFuture()
            .orTimeout(1, TimeUnit.SECONDS)
            .exceptionally(_ -> false)
            .join();
    if (isAtWork) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "another schema registry is at work on this cluster (the group %s has members): send changes to that one, or stop it"
              .formatted(OTHERS_GROUP));
    }
  }

  /** Sees to it that there is a topic to write to, and that it keeps what is written. */
  private void create() {
    MetadataImage image = metadata.image();
    String name = SchemaLog.PARTITION.topic();
    if (image.topic(name) != null) {
      String policy =
          image
              .overrides(new ConfigResource(ConfigResource.Type.TOPIC, name))
              .get(TopicConfig.CLEANUP_POLICY_CONFIG);
      if (!TopicConfig.CLEANUP_POLICY_COMPACT.equals(policy)) {
        throw new RegistryException(
            RegistryException.STORE_FAILED,
            "the topic %s would lose schemas: set its cleanup.policy to compact".formatted(name));
      }
      return;
    }
    MetadataCommand.NewTopic topic =
        new MetadataCommand.NewTopic(
            name,
            1,
            (int)
                CordonedDirs.uncordonedNodes(image).stream()
                    .filter(each -> !each.fenced())
                    .limit(REPLICAS)
                    .count(),
            Map.of(),
            Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT),
            false);
    var created =
        metadata
            .submit(new MetadataCommand.CreateTopics(List.of(topic), false))
            .toCompletableFuture()
            .join()
            .topics()
            .getFirst();
    if (created.error() != Errors.NONE && created.error() != Errors.TOPIC_ALREADY_EXISTS) {
      throw created.error().exception(name + " cannot be created: " + created.message());
    }
  }
}
