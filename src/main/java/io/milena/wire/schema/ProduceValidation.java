package io.milena.wire.schema;

import io.milena.common.Clock;
import io.milena.log.batch.AppendOutcome.Rejected;
import io.milena.log.batch.RecordInspection;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.SchemaValidation;
import io.milena.schema.SchemaRule;
import io.milena.wire.handler.records.BatchInspector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Validates the batches of topics that ask for it, each partition's one after the other. It has
 * threads of its own, so that neither other topics wait for it, nor it for requests to the
 * registry. What waits here is bounded by the memory that requests may hold.
 */
final class ProduceValidation implements BatchInspector {

  /** How long a batch waits for its turn and for the registry; then its producer sends it again. */
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private static final long WORK_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private final MetadataService metadata;
  private final Supplier<SchemaStore> store;
  private final Clock clock;
  private final Executor threads =
      SchemaStore.threads(
          "validation",
          Math.max(2, Runtime.getRuntime().availableProcessors() / 2),
          Integer.MAX_VALUE);

  /** Of each partition that has batches here, when the last of them has been passed on. */
  private final Map<TopicPartition, CompletableFuture<Void>> last = new ConcurrentHashMap<>();

  ProduceValidation(MetadataService metadata, Supplier<SchemaStore> store, Clock clock) {
    this.metadata = metadata;
    this.store = store;
    this.clock = clock;
  }

  /** Also just after validation was switched off: no batch overtakes those that are still here. */
  @Override
  public boolean wants(TopicPartition partition) {
    return !asked(partition).isEmpty() || last.containsKey(partition);
  }

  private List<SchemaValidation> asked(TopicPartition partition) {
    return SchemaValidation.of(
        metadata
            .image()
            .overrides(new ConfigResource(ConfigResource.Type.TOPIC, partition.topic())));
  }

  @Override
  public void inspect(
      TopicPartition partition, MemoryRecords records, Consumer<@Nullable Rejected> then) {
    long deadlineNanos = clock.monotonicNanos() + WAIT_NANOS_MAX;
    CompletableFuture<Void> passed = new CompletableFuture<>();
    CompletableFuture<Void> before = last.put(partition, passed);
    (before == null ? CompletableFuture.completedFuture(null) : before)
        .thenComposeAsync(_ -> refusal(partition, records, deadlineNanos, false), threads)
        .whenComplete((refusal, failure) -> {
          try {
            then.accept(failure == null ? refusal.orElse(null) : sendAgain());
          } finally {
            last.remove(partition, passed);
            passed.complete(null);
          }
        });
  }

  /**
   * @param isCurrent whether all is known that was registered before the batch came
   */
  private CompletableFuture<Optional<Rejected>> refusal(
      TopicPartition partition, MemoryRecords records, long deadlineNanos, boolean isCurrent) {
    List<SchemaValidation> asked = asked(partition);
    long beginNanos = clock.monotonicNanos();
    if (asked.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (beginNanos - deadlineNanos > 0 && !isCurrent) {
      return CompletableFuture.completedFuture(Optional.of(sendAgain()));
    }
    SchemaStore schemas = store.get();
    if (schemas.isLoaded()) {
      SchemaRule rule = new SchemaRule(schemas.known(), schemas.codecs(), partition.topic(), asked);
      Rejected refusal =
          RecordInspection.refusal(
              records, rule, () -> clock.monotonicNanos() - beginNanos > WORK_NANOS_MAX);
      if (isCurrent || !rule.hasMissedSchemas()) {
        return CompletableFuture.completedFuture(Optional.ofNullable(refusal));
      }
    }
    // The producer may have registered it at another node a moment ago.
    return schemas
        .current()
        .orTimeout(deadlineNanos - beginNanos, TimeUnit.NANOSECONDS)
        .thenComposeAsync(_ -> refusal(partition, records, deadlineNanos, true), threads);
  }

  /** All clients send a batch again for NOT_ENOUGH_REPLICAS, and look for no other leader. */
  private static Rejected sendAgain() {
    return new Rejected(
        Errors.NOT_ENOUGH_REPLICAS,
        "the records cannot be validated now: _schemas cannot be read, or too many wait");
  }
}
