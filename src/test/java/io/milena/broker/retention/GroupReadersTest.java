package io.milena.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.metadata.MetadataFixture;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupReadersTest {

  private static final long CUTOFF_MS = 100;

  /**
   * The group has committed offset 5 of orders-0, unless its time is -1, and nothing of orders-1.
   */
  @ParameterizedTest
  @CsvSource({
    // A member that is stuck keeps its records, but not those of a topic that it has left.
    "consumer, STABLE,               0,  0, orders, 0=5 1=0",
    "consumer, STABLE,               0,  0, other,  ''",
    "consumer, STABLE,               0, 100, other, 0=5",
    "consumer, PREPARING_REBALANCE,  0,  0, other,  0=5",
    "consumer, EMPTY,              100,  0,      ,  0=5 1=0",
    "consumer, EMPTY,               99, 99,      ,  ''",
    // A member may be stuck at its first record.
    "consumer, STABLE,               0, -1, orders, 0=0 1=0",
    "consumer, STABLE,               0, -1, other,  ''",
    "consumer, EMPTY,              100, -1,      ,  ''",
    // A consumer that assigns its partitions itself may never read the others.
    "'',       EMPTY,               -1, 100,     ,  0=5",
  })
  void onlyAGroupThatWasActiveInTheTopicIsAReader(
      String protocolType,
      GroupState state,
      long sinceMs,
      long committedMs,
      String assigned,
      String expected) {
    MetadataFixture cluster = MetadataFixture.withNodes(1);
    cluster.create(MetadataFixture.topic("orders", 2, 1));
    CommittedOffset offset =
        new CommittedOffset(5, -1, "", committedMs, OptionalLong.empty(), Uuid.ZERO_UUID);
    GroupStatus group =
        new GroupStatus(
            "g",
            protocolType,
            state,
            sinceMs,
            assigned == null ? List.of() : List.of(memberOf(assigned)),
            List.of(),
            committedMs < 0 ? Map.of() : Map.of("orders", Map.of(0, offset)));
    var query =
        new ReaderSource.Query(
            Set.copyOf(partitionsOf("orders")), CUTOFF_MS, List.of(group), cluster.image());

    List<String> found =
        new GroupReaders()
            .readers(query).stream()
                .map(reader -> reader.partition().partition() + "=" + reader.offset())
                .sorted()
                .toList();
    assertThat(String.join(" ", found)).isEqualTo(expected);
  }

  private static List<TopicPartition> partitionsOf(String topic) {
    return List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1));
  }

  private static GroupStatus.MemberStatus memberOf(String topic) {
    byte[] assignment =
        Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(partitionsOf(topic))));
    return new GroupStatus.MemberStatus("m", "client", "/127.0.0.1", false, assignment);
  }
}
