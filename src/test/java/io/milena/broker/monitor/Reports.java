package io.milena.broker.monitor;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.metadata.image.MetadataImage;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/** Builds reports for a node that leads only orders-0. */
final class Reports {

  static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  static final Traffic.User WRITER =
      new Traffic.User("orders", true, "checkout", "ana", InetAddress.getLoopbackAddress());

  private Reports() {}

  static NodeReport.Partition orders(long start, long stable, long end) {
    return new NodeReport.Partition("orders", 0, start, stable, end, end, 100 * end);
  }

  static NodeReport report(long atMs, NodeReport.Partition led, GroupStatus... groups) {
    Sample now = new Sample(atMs, atMs / 2, led.highWatermark(), led.sizeBytes(), 3, 4);
    return new NodeReport(
        new NodeReport.Machine(1, 2, 3, 4, 5, false, "1.2.3"),
        now,
        List.of(now),
        List.of(new NodeReport.Disk("/data", false, 1_000, 500)),
        List.of(led),
        List.of(new Traffic.Use(WRITER, led.sizeBytes(), atMs, 0, null)),
        List.of(groups),
        true,
        List.of());
  }

  static ClusterSnapshot snapshot(
      ClusterSnapshot previous, long atMs, NodeReport.Partition led, GroupStatus... groups) {
    return new ClusterSnapshot(
        atMs, MetadataImage.EMPTY, Map.of(1, report(atMs, led, groups)), previous);
  }

  /**
   * Returns a group that has been in the given state since time 0. It has one member unless it is
   * empty.
   */
  static GroupStatus group(GroupState state, int rebalances, long offset, long committedMs) {
    byte[] assignment =
        Utils.toArray(
            ConsumerProtocol.serializeAssignment(
                new ConsumerPartitionAssignor.Assignment(List.of(ORDERS))));
    return new GroupStatus(
        "billing",
        "consumer",
        state,
        0,
        state == GroupState.EMPTY
            ? List.of()
            : List.of(
                new GroupStatus.MemberStatus(
                    "id", "billing-1", "/10.0.0.7", state != GroupState.STABLE, assignment)),
        Collections.nCopies(rebalances, new GroupStatus.Cause(0, "billing-2 left")),
        Map.of(
            "orders",
            Map.of(
                0,
                new CommittedOffset(
                    offset, -1, "", committedMs, OptionalLong.empty(), Uuid.ZERO_UUID))));
  }
}
