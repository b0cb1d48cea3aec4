package io.milena.share.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.SegmentRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BatchDecoderTest {

  private final BatchDecoder decoder = new BatchDecoder();
  private FileChannel file;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    file =
        FileChannel.open(
            directory.resolve("log"),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
  }

  @AfterEach
  void close() throws IOException {
    file.close();
  }

  private StoredBatch append(int valueBytes, long... offsets) throws IOException {
    MemoryRecordsBuilder builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(1024), Compression.NONE, TimestampType.CREATE_TIME, offsets[0]);
    for (long offset : offsets) {
      builder.appendWithOffset(offset, 0, null, new byte[valueBytes]);
    }
    ByteBuffer bytes = builder.build().buffer();
    SegmentRegion region = new SegmentRegion(file, file.position(), bytes.remaining(), offsets[0]);
    file.write(bytes.duplicate());
    return new StoredBatch(region, 0, bytes.slice(0, BatchLayout.HEADER_BYTES));
  }

  private List<Long> decode(StoredBatch batch, long firstOffset, long lastOffset)
      throws IOException {
    List<Long> offsets = new ArrayList<>();
    decoder.forEach(batch, firstOffset, lastOffset, record -> offsets.add(record.offset()));
    return offsets;
  }

  @Test
  void batchWithMoreRecordsThanTheCacheHoldsIsCachedInParts() throws Exception {
    StoredBatch batch = append(1, LongStream.range(0, 30_000).toArray());
    assertThat(decode(batch, 0, 29_999)).hasSize(30_000);
    assertThat(decoder.cachedBatch(0, 10_000)).isSameAs(batch);
    assertThat(decoder.cachedBatch(0, 20_000)).isNull();

    assertThat(decode(batch, 20_000, 20_000)).containsExactly(20_000L);
    assertThat(decoder.cachedBatch(19_999, 20_000)).isNull();
    file.close();
    assertThat(decode(batch, 29_998, 29_999)).containsExactly(29_998L, 29_999L);
  }

  @Test
  void batchThatIsLargerThanTheCacheIsNotRetained() throws Exception {
    StoredBatch batch = append(1024 * 1024, 0, 1, 2);

    assertThat(decode(batch, 2, 2)).containsExactly(2L);
    assertThat(decoder.memoryBytes()).isZero();
  }

  @Test
  void compactedBatchReplacesItsCachedOriginal() throws Exception {
    assertThat(decode(append(1, 10, 11, 12, 13, 14, 15), 10, 15)).hasSize(6);
    StoredBatch compacted = append(1, 10, 13, 15);

    assertThat(decode(compacted, 10, 11)).containsExactly(10L);
    file.close();
    assertThat(decode(compacted, 11, 12)).isEmpty();
    assertThat(decode(compacted, 12, 14)).containsExactly(13L);
    assertThat(decode(compacted, 13, 15)).containsExactly(13L, 15L);
  }
}
