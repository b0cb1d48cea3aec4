package io.milena.share.api;

import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.monitor.share.ShareGroupReport.Partition;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.broker.operations.OperationException;
import io.milena.common.notation.Utf8;
import io.milena.share.Redriver;
import io.milena.share.Unblock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Lists and unblocks the keys that failed records block in a group with {@code
 * share.order.on.failure=block}. The CLI and HTTP supply the requests to the leaders.
 *
 * @param partitions the selected partitions, with the status that their leaders have reported
 */
public record BlockedKeys(String group, List<Partition> partitions) {

  private static final int KEY_BYTES_MAX = 4096;

  /**
   * A failed record that blocks its key.
   *
   * @param key the key, or null if it is not text, is too long or could not be read
   */
  public record Blocker(TopicPartition partition, long offset, @Nullable String key) {}

  /** Sends UNBLOCK_KEY to the leader of a partition. */
  public interface Leaders {
    /** Returns the result of {@link UnblockKeyApi#call}. */
    long unblock(TopicPartition partition, Unblock request);
  }

  /** Selects partitions of a group. A null topic or partition matches all. */
  public static BlockedKeys of(
      String group, ShareGroupReport report, @Nullable String topic, @Nullable Integer partition) {
    List<Partition> selected =
        report.partitions().stream()
            .filter(each ->
                (topic == null || topic.equals(each.topic()))
                    && (partition == null || partition == each.partition()))
            .toList();
    if (selected.isEmpty() && (topic != null || partition != null)) {
      throw new OperationException(
          Errors.RESOURCE_NOT_FOUND,
          "share group '" + group + "' does not consume the selected topic or partition");
    }
    return new BlockedKeys(group, selected);
  }

  /**
   * Returns a warning for each partition that cannot be examined, because its status is unknown.
   */
  public List<String> warnings() {
    return partitions.stream()
        .filter(each -> each.status() == null)
        .map(each -> "the status of " + each.topicPartition() + " is unknown, so it is omitted")
        .toList();
  }

  /** Returns the number of blocked keys, which can be more than {@link #list} returns. */
  public int count() {
    return new ShareGroupReport(partitions).counts().blockingKeys();
  }

  /**
   * Returns the first {@value SharePartitionStatus#HELD_OFFSETS_MAX} blockers of each partition.
   *
   * @param warnings receives the reason if the keys of a partition cannot be read
   */
  public List<Blocker> list(Redriver.Partitions source, Consumer<String> warnings) {
    List<Blocker> blockers = new ArrayList<>();
    for (Partition each : partitions) {
      SharePartitionStatus status = each.status();
      if (status == null || status.heldOffsets().isEmpty()) {
        continue;
      }
      TopicPartition partition = each.topicPartition();
      Map<Long, String> keys = new HashMap<>();
      try {
        source.read(
            partition,
            new TreeSet<>(status.heldOffsets()),
            (offset, record) ->
                keys.compute(
                    offset,
                    (_, _) ->
                        record.key() == null || record.key().remaining() > KEY_BYTES_MAX
                            ? null
                            : Utf8.decode(record.key())));
      } catch (ApiException e) {
        warnings.accept("cannot read the keys in " + partition + ": " + e.getMessage());
      }
      status
          .heldOffsets()
          .forEach(offset -> blockers.add(new Blocker(partition, offset, keys.get(offset))));
    }
    return blockers;
  }

  /**
   * Unblocks a key in every selected partition in which it is blocked.
   *
   * @return the offsets of the failed records that were skipped or retried, by partition
   * @throws OperationException if no such key is blocked, or its record cannot be retried
   */
  public Map<TopicPartition, Long> unblock(Unblock request, Leaders leaders) {
    if (request.key() == null && partitions.size() > 1) {
      throw new OperationException(
          Errors.INVALID_REQUEST,
          "an offset identifies a job only within one partition: specify the topic and the"
              + " partition");
    }
    Map<TopicPartition, Long> unblocked = new LinkedHashMap<>();
    for (Partition each : partitions) {
      SharePartitionStatus status = each.status();
      if (status == null || (status.isExact() && status.counts().blockingKeys() == 0)) {
        continue;
      }
      long offset;
      try {
        offset = leaders.unblock(each.topicPartition(), request);
      } catch (RuntimeException failure) {
        if (unblocked.isEmpty()) {
          throw failure;
        }
        // The error is not retriable, because a retry could skip the key's next record too.
        throw new OperationException(
            Errors.UNKNOWN_SERVER_ERROR,
            "the key was unblocked in %s, but the request for %s failed: %s"
                .formatted(unblocked.keySet(), each.topicPartition(), failure.getMessage()));
      }
      if (offset == Unblock.EXPIRED) {
        throw new OperationException(
            Errors.INVALID_RECORD_STATE,
            "the failed job in %s has expired, so its key remains blocked: skip the job instead of retrying it, or set share.expiry.enable=false and retry%s"
                .formatted(
                    each.topicPartition(),
                    unblocked.isEmpty() ? "" : ". The key was unblocked in " + unblocked.keySet()));
      }
      if (offset != Unblock.NOT_FOUND) {
        unblocked.put(each.topicPartition(), offset);
      }
    }
    if (unblocked.isEmpty()) {
      throw new OperationException(
          Errors.RESOURCE_NOT_FOUND,
          "found no such blocked key%s: 'bin/milena groups unblock %s' and GET /jobs:blocked list them"
              .formatted(
                  warnings().isEmpty() ? "" : " in the partitions whose status is known", group));
    }
    return unblocked;
  }
}
