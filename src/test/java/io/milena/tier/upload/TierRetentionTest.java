package io.milena.tier.upload;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.SegmentFile;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import io.milena.tier.format.SeriesWriter;
import io.milena.tier.store.Content;
import io.milena.tier.store.MemoryStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The bucket has ten chunks of 10 records and 100 bytes, whose timestamps are their end offsets.
 */
class TierRetentionTest {
  private static final long NOW_MS = 1_000;

  private final Bucket bucket = new Bucket(new MemoryStore(), new AtomicLong()::incrementAndGet);
  private TierPointer pointer;

  @BeforeEach
  void upload() throws IOException {
    TierState state =
        new TierState(
            new TierState.Home("", bucket.createNamespace(Uuid.ONE_UUID), Uuid.ONE_UUID),
            0,
            0,
            List.of(),
            null);
    List<Extent> chunks =
        IntStream.range(0, 10)
            .mapToObj(i ->
                new Extent(
                    new ObjectId(1, 0, 1, 0, 0, 0, 0, 0, 0, i),
                    10L * i,
                    10L * i + 10,
                    100,
                    10L * i,
                    10L * i + 10,
                    0,
                    101,
                    0))
            .toList();
    pointer =
        TierPointer.NONE
            .withTiered(true)
            .withSize(1_000, 100)
            .endingAt(
                100,
                0,
                new SeriesWriter(bucket, state, 1, 0, 4)
                    .storeManifest(new Content(), new Manifest(chunks, 0, 0, 0, false)));
  }

  /** Applies a limit to the bucket and to two local files that follow it in the same pattern. */
  private TierPointer apply(String setting, long value, Manifest.Loader loader) throws IOException {
    List<SegmentFile> tail =
        Stream.of(110L, 120L)
            .map(end ->
                new SegmentFile(end - 10, end, 100, null, end, end, "", true, OptionalLong.empty()))
            .toList();
    return TierRetention.apply(
        pointer, tail, LogConfig.of(Map.of(setting, Long.toString(value))), NOW_MS, loader);
  }

  /**
   * KAFKA-20732 and KAFKA-17062 deleted records within the limit, because they counted bytes twice.
   */
  @ParameterizedTest
  @CsvSource({
    "retention.bytes, 1200, 0",
    "retention.bytes, 1101, 0",
    "retention.bytes, 1100, 10",
    "retention.bytes, 650, 50",
    "retention.ms, 990, 0",
    "retention.ms, 935, 60"
  })
  void onlyRecordsBeyondTheLimitExpire(String setting, long value, long startOffset)
      throws IOException {
    assertThat(apply(setting, value, bucket::manifest))
        .isEqualTo(pointer.startingAt(startOffset).withSize(1_000 - 10 * startOffset, 100));
  }

  @Test
  void deletedRecordsDoNotCount() throws IOException {
    pointer = pointer.startingAt(55);
    assertThat(apply("retention.bytes", 700, bucket::manifest))
        .isEqualTo(pointer.withSize(500, 100));
  }

  /** KAFKA-19952. */
  @ParameterizedTest
  @CsvSource({"retention.bytes, 100", "retention.ms, 885"})
  void localRecordsExpireWhileTheStoreIsDown(String setting, long value) throws IOException {
    assertThat(
            apply(
                setting,
                value,
                _ -> {
                  throw new IOException("the store is down");
                }))
        .isEqualTo(pointer.emptyAt(110));
  }
}
