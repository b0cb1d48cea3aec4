package io.milena.cli;

import io.milena.common.PartitionOrder;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * The result of an offset lookup. An offline or deleted partition does not fail the lookup for the
 * other partitions.
 *
 * @param known the offset of each partition whose lookup succeeded, or -1 if no offset matches
 * @param missing the error message for each remaining partition
 */
public record PartitionOffsets(
    Map<TopicPartition, Long> known, SortedMap<TopicPartition, String> missing) {

  /** The lookup timeout. The admin client retries an offline partition until it expires. */
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  /** Requests one offset for each partition and waits for the responses. */
  public static PartitionOffsets fetch(
      Admin admin, Collection<TopicPartition> partitions, OffsetSpec spec) {
    Map<TopicPartition, OffsetSpec> query = HashMap.newHashMap(partitions.size());
    partitions.forEach(partition -> query.put(partition, spec));
    ListOffsetsResult result =
        admin.listOffsets(
            query, new ListOffsetsOptions().timeoutMs(Math.toIntExact(TIMEOUT.toMillis())));
    Map<TopicPartition, Long> known = HashMap.newHashMap(partitions.size());
    SortedMap<TopicPartition, String> missing = new TreeMap<>(PartitionOrder.BY_TOPIC);
    for (TopicPartition partition : query.keySet()) {
      try {
        known.put(
            partition,
            Failures.await(result.partitionResult(partition), "read its offsets").offset());
      } catch (CliException e) {
        missing.put(partition, String.valueOf(e.getMessage()));
      }
    }
    return new PartitionOffsets(known, missing);
  }

  /** Prints a warning for each partition whose lookup failed. */
  public void warnAboutMissing(Output output) {
    missing.forEach((partition, reason) -> output.warning(partition + ": " + reason));
  }
}
