package io.milena.broker.group.streams;

import static io.milena.broker.group.streams.StreamsRecords.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupRecord;
import io.milena.broker.group.GroupRecordCodec;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.TargetEpoch;
import io.milena.broker.group.streams.StreamsRecords.GroupEpoch;
import io.milena.broker.group.streams.Topology.InternalTopic;
import io.milena.broker.group.streams.Topology.Subtopology;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Compares the records with the bytes that the record classes of Apache Kafka 4.4.0 write. */
class StreamsRecordsTest {

  private static final Task STANDBY = Task.active("1", 2).asStandby();

  private static void check(RecordKey key, RecordValue value, String keyHex, String valueHex) {
    ByteBuffer keyBytes = ByteBuffer.wrap(HexFormat.of().parseHex(keyHex));
    ByteBuffer valueBytes = ByteBuffer.wrap(HexFormat.of().parseHex(valueHex));
    GroupRecord record = new GroupRecord.Stored("g", key, value);
    assertThat(GroupRecordCodec.encodeKey(record)).isEqualTo(keyBytes);
    assertThat(GroupRecordCodec.encodeValue(record)).isEqualTo(valueBytes);
    assertThat(new GroupRecordCodec(StreamsRecords.TYPES).decode(keyBytes, valueBytes))
        .isEqualTo(record);
  }

  @Test
  void epochs() {
    check(
        GroupEpoch.TYPE.key(),
        new GroupEpoch(7, 99, 2, Map.of("k", "1")),
        "0011000167",
        "000000000007000000000000006302000400000002010602026b023100");
    check(
        MEMBERS.targetEpoch().key(),
        new TargetEpoch(6, 1234),
        "0014000167",
        "00000000000601000800000000000004d2");
  }

  @Test
  void assignments() {
    check(
        MEMBERS.target().key("m"),
        MEMBERS.targetValue(Set.of(Task.active("0", 0), Task.active("0", 3), STANDBY)),
        "001500016700016d",
        "0000020230030000000000000003000202310200000002000100");
    var assignment =
        new CurrentAssignment<>(
            5,
            4,
            CurrentAssignment.State.REVOKING,
            Map.of(Task.active("0", 0), 2, Task.active("0", 3), 5, STANDBY, 5),
            Map.of(Task.active("1", 1), 3));
    check(
        MEMBERS.current().key("m"),
        MEMBERS.currentValue(assignment),
        "001600016700016d",
        "00000000000500000004020202300300000000000000030100090300000002000000050202310200"
            + "000002000102023102000000010100050200000003010100");
  }

  @Test
  void members() {
    var endpoint = new MemberMetadata.Endpoint("h", 50_000);
    check(
        MemberMetadata.TYPE.key("m"),
        new MemberMetadata("i", "r", "c", "/h", 300, 2, "p", endpoint, Map.of("zone", "a")),
        "001300016700016d",
        "0000026902720263032f680000012c000000020270010268c3500002057a6f6e6502610000");
    check(
        MemberMetadata.TYPE.key("m"),
        new MemberMetadata(null, null, "c", "/h", 300, 0, "p", null, Map.of()),
        "001300016700016d",
        "000000000263032f680000012c000000000270ff0100");
  }

  @Test
  void topology() {
    var subtopology =
        new Subtopology(
            "0",
            List.of("a", "b"),
            List.of(new InternalTopic("c", 0, (short) -1, Map.of("k", "v"))),
            List.of("s"),
            List.of(new InternalTopic("r", 4, (short) 3, Map.of())),
            List.of(Set.of("b", "r")));
    check(
        Topology.TYPE.key(),
        new Topology(2, List.of(subtopology)),
        "0017000167",
        "00000000000202023003026102620102026300000000ffff02026b02760000020273020272000000"
            + "04000301000202000101020000000000");
  }
}
