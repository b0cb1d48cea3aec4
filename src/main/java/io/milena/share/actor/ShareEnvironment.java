package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.SharedBudget;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.share.state.ShareStateStore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.record.internal.Record;

/**
 * The services and settings that a node provides to its share-partitions.
 *
 * @param filters parses a value of {@code share.filter}
 * @param retentionMs returns how long a topic keeps its records, or -1 if there is no time limit
 * @param memory the heap of all share-partitions. When it is full, the groups that exceed their
 *     fair share stop reading.
 */
public record ShareEnvironment(
    ShareStateStore store,
    GroupConfigLookup configs,
    Function<String, Predicate<Record>> filters,
    ToLongFunction<String> retentionMs,
    DeadLetterSink deadLetters,
    SharedBudget memory,
    TaskFailures failures,
    Clock clock) {

  Moment now() {
    return new Moment(
        TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos()),
        clock.wallClockMs(),
        clock.expiryTimeMs());
  }
}
