package io.milena.storage.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.budget.RecordLimits;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BatchReaderTest {
  private static final Header[] HEADERS = {
    new RecordHeader("null", null),
    new RecordHeader("empty", new byte[0]),
    new RecordHeader("one", new byte[] {1})
  };

  @ParameterizedTest
  @CsvSource({"none, 0", "gzip, 131072", "snappy, 32768", "lz4, 65536", "zstd, 131072"})
  void readsWhatKafkasIteratorReads(String codec, long bufferBytes) {
    RecordBatch batch =
        MemoryRecords.withIdempotentRecords(
                7L,
                Compression.of(codec).build(),
                1L,
                (short) 0,
                0,
                0,
                new SimpleRecord(1L << 40, null, new byte[40_000], HEADERS),
                new SimpleRecord(1, new byte[] {1}, null),
                new SimpleRecord(2, new byte[0], new byte[0]))
            .firstBatch();

    assertThat(BatchReader.bufferBytes(batch)).isEqualTo(bufferBytes);
    assertThat(BatchReader.windowBytes(batch) > 0).isEqualTo(codec.equals("zstd"));
    try (BatchReader reader = BatchReader.open(batch)) {
      for (Record expected : batch) {
        assertThat(reader.advance()).isTrue();
        LogRecord record = reader.read();
        assertThat(record.isComplete()).isTrue();
        assertThat(fields(record)).isEqualTo(fields(expected));
        assertThat(LogRecord.heapBytes(record))
            .isEqualTo(expected.sizeInBytes() + 128L * (1 + expected.headers().length))
            .isLessThan(reader.workingBytes());
      }
      assertThat(reader.advance()).isFalse();
    }
  }

  @Test
  void oversizedValueIsSkippedButNeverLooksEmpty() {
    RecordBatch batch =
        MemoryRecords.withRecords(
                Compression.lz4().build(),
                new SimpleRecord(
                    1, new byte[] {1}, new byte[RecordLimits.RECORD_BYTES_MAX], HEADERS))
            .firstBatch();

    try (BatchReader reader = BatchReader.open(batch)) {
      reader.advance();
      LogRecord record = reader.read();

      assertThat(record.isComplete()).isFalse();
      assertThat(record.hasKeyAndHeaders()).isTrue();
      assertThat(record.headers()).containsExactly(HEADERS);
      assertThatThrownBy(record::value).isInstanceOf(OversizedRecordException.class);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, ffffffff07, MESSAGE_TOO_LARGE",
    "false, ffffffffff01, INVALID_RECORD",
    "true, 00000005ffffffff07, MESSAGE_TOO_LARGE",
    "true, 0000000180, INVALID_RECORD",
    "true, 0000000201, INVALID_RECORD",
    "true, 000000, INVALID_RECORD"
  })
  void snappyBlockIsCheckedBeforeItIsAllocated(boolean isFramed, String hex, Errors error) {
    byte[] blocks =
        HexFormat.of().parseHex((isFramed ? "82534e41505059000000000100000001" : "") + hex);
    ByteBuffer batch =
        ByteBuffer.allocate(BatchLayout.HEADER_BYTES + blocks.length)
            .putShort(BatchLayout.ATTRIBUTES, CompressionType.SNAPPY.id)
            .put(BatchLayout.HEADER_BYTES, blocks);

    assertThat(CompressedBatches.checkSnappyFrames(batch, 0, batch.limit()).error())
        .isEqualTo(error);
  }

  private static List<Object> fields(Record record) {
    return List.of(
        new SimpleRecord(record),
        record.offset(),
        record.sequence(),
        record.sizeInBytes(),
        record.keySize(),
        record.hasKey(),
        record.valueSize(),
        record.hasValue());
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "zstd"})
  void copyHasTheKeyAndValueOfOneRecordWithNewHeaders(String codec) {
    Compression compression = Compression.of(codec).build();
    byte[] key = {1};
    byte[] value = new byte[100_000];
    RecordBatch batch =
        MemoryRecords.withRecords(
                7L, compression, new SimpleRecord(key), new SimpleRecord(1, key, value))
            .firstBatch();

    try (BatchReader reader = BatchReader.open(batch)) {
      reader.advanceTo(8);
      LogRecord record = reader.read();
      MemoryRecords copy = BatchWriter.copyOf(record, 9, HEADERS, Integer.MAX_VALUE);

      assertThat(copy.firstBatch().isValid()).isTrue();
      assertThat(copy.firstBatch().compressionType()).isEqualTo(compression.type());
      assertThat(copy.records())
          .map(SimpleRecord::new)
          .containsExactly(new SimpleRecord(9, key, value, HEADERS));
      assertThat(BatchWriter.copyOf(record, 9, HEADERS, copy.sizeInBytes())).isEqualTo(copy);
      assertThatThrownBy(() -> BatchWriter.copyOf(record, 9, HEADERS, copy.sizeInBytes() - 1))
          .isInstanceOf(RecordTooLargeException.class);
    }
  }
}
