package io.milena.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupRecord;
import io.milena.broker.group.TestGroups;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchWriterTest {

  private static final long NOW_MS = 1_800_000_000_000L;

  private final CoordinatorKind kind = TestGroups.kind(GroupConfig.DEFAULT);

  /** Every third record is a tombstone, and the others grow until their lengths need two bytes. */
  private static CoordinatorRecord record(int index) {
    TopicPartition partition = new TopicPartition("t", index);
    return index % 3 == 2
        ? new GroupRecord.OffsetTombstone("g", partition)
        : new GroupRecord.OffsetStored(
            "g",
            partition,
            new CommittedOffset(
                index, 1, "m".repeat(index), NOW_MS, OptionalLong.empty(), new Uuid(1, 2)));
  }

  private SimpleRecord[] encoded(List<CoordinatorRecord> records) {
    return records.stream()
        .map(it -> new SimpleRecord(NOW_MS, kind.encodeKey(it), kind.encodeValue(it)))
        .toArray(SimpleRecord[]::new);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3, 300})
  void writesTheSameBytesAsKafka(int count) {
    List<CoordinatorRecord> records =
        IntStream.range(0, count).mapToObj(BatchWriterTest::record).toList();

    assertThat(BatchWriter.write(kind, records, null, NOW_MS).buffer())
        .isEqualTo(MemoryRecords.withRecords(Compression.NONE, encoded(records)).buffer());
    assertThat(
            BatchWriter.write(kind, records, new Effects.Producer(7, (short) 2, 0, false), NOW_MS)
                .buffer())
        .isEqualTo(
            MemoryRecords.withTransactionalRecords(
                    Compression.NONE, 7, (short) 2, 0, encoded(records))
                .buffer());
  }
}
