package io.milena.broker.group.consumer;

import static io.milena.broker.group.consumer.ConsumerRecords.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupRecord;
import io.milena.broker.group.GroupRecordCodec;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.consumer.ConsumerRecords.GroupEpoch;
import io.milena.broker.group.consumer.ConsumerRecords.ResolvedRegex;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.TargetEpoch;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Compares the records with the bytes that the record classes of Apache Kafka 4.4.0 write. */
class ConsumerRecordsTest {

  private static PartitionId partition(int index) {
    return new PartitionId(new Uuid(1, 2), index);
  }

  private static void check(RecordKey key, RecordValue value, String keyHex, String valueHex) {
    ByteBuffer keyBytes = ByteBuffer.wrap(HexFormat.of().parseHex(keyHex));
    ByteBuffer valueBytes = ByteBuffer.wrap(HexFormat.of().parseHex(valueHex));
    GroupRecord record = new GroupRecord.Stored("g", key, value);
    assertThat(GroupRecordCodec.encodeKey(record)).isEqualTo(keyBytes);
    assertThat(GroupRecordCodec.encodeValue(record)).isEqualTo(valueBytes);
    assertThat(new GroupRecordCodec(ConsumerRecords.TYPES).decode(keyBytes, valueBytes))
        .isEqualTo(record);
  }

  @Test
  void recordsOfTheGroup() {
    check(
        GroupEpoch.TYPE.key(),
        new GroupEpoch(7, 99),
        "0003000167",
        "0000000000070100080000000000000063");
    check(
        MEMBERS.targetEpoch().key(),
        new TargetEpoch(6, 1234),
        "0006000167",
        "00000000000601000800000000000004d2");
    check(
        ResolvedRegex.TYPE.key("t.*"),
        new ResolvedRegex(Set.of("t1", "t2"), 11, 1234),
        "00100001670003742e2a",
        "000003037431037432000000000000000b00000000000004d200");
  }

  @Test
  void assignments() {
    check(
        MEMBERS.target().key("m"),
        MEMBERS.targetValue(Set.of(partition(0), partition(3))),
        "000700016700016d",
        "000002000000000000000100000000000000020300000000000000030000");
    check(
        MEMBERS.current().key("m"),
        MEMBERS.currentValue(
            new CurrentAssignment<>(
                5,
                4,
                CurrentAssignment.State.REVOKING,
                Map.of(partition(0), 2, partition(3), 5),
                Map.of(partition(1), 3))),
        "000800016700016d",
        "00000000000500000004010200000000000000010000000000000002030000000000000003010009"
            + "03000000020000000502000000000000000100000000000000020200000001010005020000000300");
  }

  @Test
  void members() {
    check(
        MemberMetadata.TYPE.key("m"),
        new MemberMetadata("i", "r", "c", "/h", Set.of("t1", "t2"), "t.*", 300, "range", null),
        "000500016700016d",
        "0000026902720263032f680303743103743204742e2a0000012c0672616e676501000100");
    var classic =
        new MemberMetadata.Classic(
            45, List.of(Map.entry("range", ByteBuffer.wrap(new byte[] {1, 2}))));
    check(
        MemberMetadata.TYPE.key("m"),
        new MemberMetadata(null, null, "c", "/h", Set.of("t1"), "", 300, null, classic),
        "000500016700016d",
        "000000000263032f6802037431010000012c00010011010000002d020672616e67650301020000");
  }
}
