package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.ClusterSnapshot;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.Traffic;
import io.milena.http.Responses;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A topic's statistics, summed over the partitions whose leaders have reported.
 *
 * @param records the number of readable offsets; with compaction or transactions there are fewer
 *     records
 * @param written the number of offsets ever written
 * @param sizeBytes the size of one replica of each partition
 * @param isReported whether any leader has reported; otherwise the sums are unknown, not zero
 */
record TopicRow(
    TopicImage topic,
    long records,
    long written,
    long sizeBytes,
    boolean isReported,
    @Nullable Double recordsIn,
    @Nullable Double bytesIn,
    @Nullable Double bytesOut) {

  static TopicRow of(ClusterSnapshot snapshot, TopicImage topic, List<Traffic.Use> uses) {
    List<NodeReport.Partition> reported = new ArrayList<>(topic.partitions().size());
    long records = 0;
    long written = 0;
    long sizeBytes = 0;
    for (int partition = 0; partition < topic.partitions().size(); partition++) {
      NodeReport.Partition led = snapshot.partition(topic.name(), partition);
      if (led != null) {
        reported.add(led);
        records += led.lag(0);
        written += led.highWatermark();
        sizeBytes += led.sizeBytes();
      }
    }
    return new TopicRow(
        topic,
        records,
        written,
        sizeBytes,
        !reported.isEmpty(),
        snapshot.recordsIn(reported),
        snapshot.bytes(uses, true),
        snapshot.bytes(uses, false));
  }

  String name() {
    return topic.name();
  }

  int partitions() {
    return topic.partitions().size();
  }

  ObjectNode json(MetadataImage image) {
    return Responses.object()
        .put("name", name())
        .put("id", topic.id().toString())
        .put("partitions", partitions())
        .put(
            "replication_factor",
            image.replicaSetOf(topic.partitions().getFirst()).targetReplicas().size())
        .put("records", isReported ? records : null)
        .put("written", written)
        .put("size_bytes", isReported ? sizeBytes : null)
        .put("records_in", recordsIn)
        .put("bytes_in", bytesIn)
        .put("bytes_out", bytesOut);
  }
}
