package io.milena.broker.monitor;

import static io.milena.broker.monitor.Reports.group;
import static io.milena.broker.monitor.Reports.orders;
import static io.milena.broker.monitor.Reports.report;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.monitor.report.NodeReporter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class NodeReportTest {
  @Test
  void reportRoundTrips() throws IOException {
    NodeReport sent = report(77, orders(1, 2, 3), group(GroupState.PREPARING_REBALANCE, 2, 10, 11));
    assertRoundTrips(sent);
  }

  /** A TopicPartition caches its hash code in a field, so its fields must not be compared. */
  private static void assertRoundTrips(NodeReport report) throws IOException {
    byte[] bytes = NodeReporter.RPC.encodeResponse(report);
    assertThat(NodeReporter.RPC.decodeResponse(ByteBuffer.wrap(bytes)))
        .usingRecursiveComparison()
        .withEqualsForType(TopicPartition::equals, TopicPartition.class)
        .isEqualTo(report);
  }

  @Test
  void reportCarriesEpochsRevocationsAndShareTopics() throws IOException {
    var member =
        new GroupStatus.MemberStatus("m", "c", "/h", true, new byte[0], 6, List.of(Reports.ORDERS));
    GroupStatus group =
        new GroupStatus(
            "g",
            GroupType.CONSUMER,
            8,
            7,
            "consumer",
            GroupState.ASSIGNING,
            5,
            List.of(member),
            List.of(),
            Map.of(),
            Set.of(new Uuid(1, 2)));
    NodeReport sent = report(77, orders(1, 2, 3), group);
    assertRoundTrips(sent);
  }
}
