package io.milena.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class TransactionRecordCodecTest {

  private static final ByteBuffer KEY = bytes("0000 0002 7478");

  private static ByteBuffer bytes(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
  }

  private static TransactionMetadata metadata(
      TransactionState state, long previousId, long nextId, int version) {
    Set<TopicPartition> partitions =
        state == TransactionState.EMPTY
            ? Set.of()
            : new LinkedHashSet<>(List.of(new TopicPartition("a", 1), new TopicPartition("a", 2)));
    return new TransactionMetadata(
        7,
        previousId,
        nextId,
        (short) 3,
        (short) -1,
        60_000,
        state,
        partitions,
        8,
        9,
        (short) version);
  }

  /** Kafka 4.4 writes this while transaction.version is 0. */
  @Test
  void recordsOfTheFirstVersionAreRead() {
    ByteBuffer value =
        bytes(
            "0000 0000000000000007 0003 0000ea60 01 00000001 0001 61 00000002 00000001 00000002"
                + " 0000000000000009 0000000000000008");
    assertThat(TransactionRecordCodec.decode(KEY, value))
        .isEqualTo(
            new TransactionRecord.Stored("tx", metadata(TransactionState.ONGOING, -1, -1, 0)));
  }

  @Test
  void recordsAreWrittenAsKafkaWritesThem() {
    TransactionRecord record =
        new TransactionRecord.Stored("tx", metadata(TransactionState.PREPARE_COMMIT, 5, 6, 2));
    assertThat(TransactionRecordCodec.encodeKey(record)).isEqualTo(KEY);
    assertThat(TransactionRecordCodec.encodeValue(record))
        .isEqualTo(
            bytes(
                "0001 0000000000000007 0003 0000ea60 02 02 02 61 03 00000001 00000002 00"
                    + " 0000000000000009 0000000000000008"
                    + " 03 00 08 0000000000000005 01 08 0000000000000006 02 02 0002"));
  }

  @Test
  void recordsRoundTrip() {
    for (TransactionState state : TransactionState.values()) {
      TransactionRecord record = new TransactionRecord.Stored("tx", metadata(state, -1, 6, 2));
      assertThat(TransactionRecordCodec.decode(KEY, TransactionRecordCodec.encodeValue(record)))
          .isEqualTo(record);
    }
    assertThat(TransactionRecordCodec.decode(KEY, null))
        .isEqualTo(new TransactionRecord.Tombstone("tx"));
  }

  @Test
  void ignoresRecordsOfNewerRelease() {
    assertThat(TransactionRecordCodec.decode(KEY, bytes("0002 00")).unknown())
        .contains("version 2");
    assertThat(TransactionRecordCodec.decode(bytes("0001 0002 7478"), bytes("0000")).unknown())
        .contains("type 1");
  }
}
