package io.milena.schema.store;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.budget.FairExecutor;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.SharedBudget;
import io.milena.common.budget.StateAccount;
import io.milena.common.threads.PoolSize;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.Caller;
import io.milena.schema.Change;
import io.milena.schema.Codecs;
import io.milena.schema.Decision;
import io.milena.schema.Registration;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaVersion;
import io.milena.schema.store.SchemaAppendApi.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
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
 * Provides access to the registry. Queries are served from memory, and changes are written to the
 * log.
 */
public final class SchemaStore {

  /** The queue capacity of both the query executor and the change executor. */
  private static final int WAITING_MAX = 500;

  private static final int ATTEMPTS_MAX = 50;
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int REPLICAS = 3;

  /** The ratio of heap usage to text size for settings, which are stored as trees. */
  static final int SETTINGS_WEIGHT = 4;

  /** The group that Confluent Schema Registry instances use to elect their writer. */
  private static final String OTHERS_GROUP = "schema-registry";

  private final MetadataService metadata;
  private final PartitionLeaderClient leaders;
  private final NodeMemory memory;
  private final Clock clock;
  private final SchemaLog log;
  private final Codecs codecs;

  /** Runs queries. Comparing schemas can take seconds, so it must not use shared threads. */
  private final FairExecutor queries =
      new FairExecutor(
          "schemas",
          PoolSize.SCHEMA_QUERIES.threads(),
          new SharedBudget(WAITING_MAX, "waiting requests to parse schemas"));

  /** Runs changes one at a time, because concurrent changes would only conflict. */
  private final FairExecutor changes =
      new FairExecutor(
          "schema-changes", 1, new SharedBudget(WAITING_MAX, "waiting requests to change schemas"));

  SchemaStore(
      MetadataService metadata, PartitionLeaderClient leaders, StateAccount heap, Clock clock) {
    this.memory = heap.memory();
    this.metadata = metadata;
    this.leaders = leaders;
    this.clock = clock;
    this.log = new SchemaLog(leaders, metadata, heap, clock);
    this.codecs = new Codecs(clock);
  }

  /** Returns the registry state that has been read so far. */
  public Registry known() {
    return log.state().registry();
  }

  /**
   * Returns a future that completes once {@link #known} includes everything that is registered now.
   */
  public CompletableFuture<Void> current() {
    return log.loaded().thenCompose(_ -> log.catchUp());
  }

  /** Returns whether the initial load is complete. */
  boolean isLoaded() {
    return log.isLoaded();
  }

  /** Returns the codecs that serialize and deserialize payloads with these schemas. */
  public Codecs codecs() {
    return codecs;
  }

  void close() {
    leaders.close();
  }

  /**
   * Runs a query against the in-memory state. If it fails, it is retried once after catching up
   * with the log.
   */
  public <T> CompletionStage<T> read(Function<Registry, T> call) {
    CompletableFuture<Void> loaded = log.loaded();
    if (!loaded.isDone()) {
      return loaded.thenComposeAsync(_ -> read(call));
    }
    try {
      return CompletableFuture.completedFuture(call.apply(log.state().registry()));
    } catch (RegistryException | TopicAuthorizationException _) {
      return log.catchUp().thenApplyAsync(_ -> call.apply(known()));
    }
  }

  /** Works like {@link #read}, but on a pool thread, for slow queries such as parsing schemas. */
  public <T> CompletionStage<T> work(Caller caller, Function<Registry, T> call) {
    return on(
        queries.of(caller.tenant()),
        () -> {
          log.loaded().join();
          try {
            return call.apply(log.state().registry());
          } catch (RegistryException | TopicAuthorizationException _) {
            log.catchUp().join();
            return call.apply(log.state().registry());
          }
        });
  }

  /** Computes a change from the latest state of the log and writes it. */
  public <T> CompletionStage<T> change(Caller caller, Function<Registry, Decision<T>> decide) {
    return current().thenCompose(_ -> changeUnlessKnown(caller, decide));
  }

  /** Works like {@link #change} for a change that adds settings, and enforces their heap limit. */
  public <T> CompletionStage<T> set(Caller caller, Function<Registry, Decision<T>> decide) {
    return change(
        caller,
        registry ->
            withinHeapLimit(registry.settingsLength() * SETTINGS_WEIGHT, decide.apply(registry)));
  }

  /**
   * Writes a change unless the local state already contains it. This avoids contacting the leader
   * when producers register existing schemas at each start.
   */
  private <T> CompletionStage<T> changeUnlessKnown(
      Caller caller, Function<Registry, Decision<T>> decide) {
    return work(caller, decide)
        .thenCompose(known ->
            known.changes().isEmpty()
                ? CompletableFuture.completedFuture(known.result())
                : on(changes.of(caller.tenant()), () -> inTurn(decide)));
  }

  /**
   * Registers a schema under a subject, unless it is already there. The caller must be allowed to
   * write to the subject and to see the schema's references.
   */
  public CompletionStage<SchemaVersion> register(
      Caller caller, String subject, Registration.Submission sent) {
    return changeUnlessKnown(caller, registry -> registration(registry, caller, subject, sent));
  }

  /** Decides what {@link #register} would write, without writing it. */
  Decision<SchemaVersion> registration(
      Registry registry, Caller caller, String subject, Registration.Submission sent) {
    SubjectPermissions permissions = new SubjectPermissions(caller, registry);
    permissions.require(AclOperation.WRITE, subject, sent.content());
    permissions.requireReferred(subject, sent.content());
    Decision<SchemaVersion> decision = new Registration(registry).register(subject, sent);
    if (!decision.changes().isEmpty()) {
      permissions.requireChange(subject);
    }
    return withinHeapLimit(registry.textLength(), decision);
  }

  /**
   * Rejects a change if the heap limit is exceeded, because every node holds all schemas in memory.
   */
  private <T> Decision<T> withinHeapLimit(long takenBytes, Decision<T> decision) {
    if (!decision.changes().isEmpty() && takenBytes > memory.plan().schemaBytes()) {
      throw new RegistryException(
          RegistryException.TOO_LARGE,
          "schemas or their settings use %d MB, which is the limit for this node's heap: permanently delete some, or increase the heap size"
              .formatted(takenBytes >> 20));
    }
    if (!decision.changes().isEmpty() && !memory.admitsState(0)) {
      throw new RegistryException(
          RegistryException.TOO_LARGE,
          "this node's heap has no room for more schemas. " + NodeMemory.REMEDY);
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
                  "%s cannot be written now: %s; try again"
                      .formatted(SchemaLog.PARTITION, failure.getMessage()));
            }
          },
          threads);
    } catch (RejectedExecutionException full) {
      throw new RegistryException(RegistryException.BUSY, full.getMessage() + ": try again");
    }
  }

  private <T> T inTurn(Function<Registry, Decision<T>> decide) throws IOException {
    requireNoOtherWriter();
    IOException failure =
        new IOException("too many conflicts with concurrent writes from other nodes");
    Decision<T> possiblyWritten = null;
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      SchemaLog.State state = log.state();
      Decision<T> decision;
      try {
        decision = decide.apply(state.registry());
      } catch (RegistryException e) {
        if (possiblyWritten == null || e.status() != 404) {
          throw e;
        }
        return possiblyWritten.result(); // The attempt whose response was lost deleted it.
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
        // The leader is changing, or the topic has just been created.
        possiblyWritten = decision;
        clock.sleep(PAUSE);
      } else if (outcome.error() == Errors.MESSAGE_TOO_LARGE) {
        throw new RegistryException(
            RegistryException.TOO_LARGE,
            "the change exceeds max.message.bytes of the topic _schemas");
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

  /**
   * Rejects changes while Confluent Schema Registry is running. It assumes that it is the only
   * writer, and would reuse schema IDs.
   */
  private void requireNoOtherWriter() {
    TopicImage groups = metadata.image().topic(Topic.GROUP_METADATA_TOPIC_NAME);
    if (groups == null) {
      return;
    }
    TopicPartition partition =
        new TopicPartition(
            groups.name(), Utils.abs(OTHERS_GROUP.hashCode()) % groups.partitions().size());
    boolean isAtWork =
        clock
            .orTimeout(
                leaders
                    .call(
                        partition,
                        new DescribeGroupsRequestData().setGroups(List.of(OTHERS_GROUP)),
                        DescribeGroupsResponseData.class)
                    .thenApply(response ->
                        response.groups().stream()
                            .anyMatch(each ->
                                each.protocolType().equals("sr") && !each.members().isEmpty()))
                    .toCompletableFuture(),
                Durations.ofSeconds(1))
            .exceptionally(_ -> false)
            .join();
    if (isAtWork) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "another schema registry is running on this cluster (the group %s has members): send changes to that registry, or stop it"
              .formatted(OTHERS_GROUP));
    }
  }

  /** Creates the topic if it does not exist, and otherwise checks that it is compacted. */
  private void create() {
    MetadataImage image = metadata.image();
    String name = SchemaLog.PARTITION.topic();
    Mirror mirror = image.topics().mirror(name);
    if (mirror != null && !mirror.state().acceptsWrites()) {
      throw new RegistryException(RegistryException.NOT_PERMITTED, mirror.whyReadOnly(name));
    }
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
