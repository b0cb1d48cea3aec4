package io.milena.tier.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.budget.HeapAccount;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.store.Content;
import io.milena.tier.store.MemoryStore;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChunkSearchTest {
  private static final long SERIES = 1;
  private static final long END = 10;

  /** Keys that are written again after a restore point must not disappear from it. */
  @ParameterizedTest
  @CsvSource({"0, false", "10, false", "11, true"})
  void restorePointDoesNotUseChunksThatLaterRecordsHaveCompacted(
      long compactedOffset, boolean isLost) throws IOException {
    assertThat(rebuildPage(ObjectId.SNAPSHOT_EPOCH, compactedOffset).isLost()).isEqualTo(isLost);
  }

  @Test
  void pageOfABackupUsesChunksThatLaterPagesHaveCompacted() throws IOException {
    assertThat(rebuildPage(0, END + 1).isLost()).isFalse();
  }

  @Test
  void rebuildThatDoesNotFitInTheHeapFails() {
    assertThatThrownBy(() -> rebuildPage(0, 0, Manifest.ENTRY_BYTES - 1))
        .isExactlyInstanceOf(IOException.class)
        .hasMessageContaining("MILENA_HEAP");
  }

  private static Extent rebuildPage(int epochOfPage, long compactedOffset) throws IOException {
    return rebuildPage(epochOfPage, compactedOffset, 1 << 20);
  }

  /** Uploads one chunk, and returns the only entry of a missing page with the same offsets. */
  private static Extent rebuildPage(int epochOfPage, long compactedOffset, long heapBytes)
      throws IOException {
    MemoryStore store = new MemoryStore();
    Bucket bucket = new Bucket(store, _ -> store, HeapAccount.of(heapBytes), () -> 1);
    long namespace = bucket.createNamespace(Uuid.ONE_UUID);
    var home = new TierState.Home("file:/bucket", namespace, Uuid.ONE_UUID);
    var chunk = new Extent(ObjectId.SELF, 0, END, 1, 0, 0, 0, 1, 0);
    new SeriesWriter(bucket, new TierState(home, 1, 0, List.of(), null), SERIES, 0, 10)
        .storeChunks(
            Content.of(new byte[1]), new Manifest(List.of(chunk), compactedOffset, 0, 0, false));

    var page = new ObjectId(namespace, 1, SERIES, epochOfPage, END, END, 0, 0, 1, 0);
    List<Extent> entries = bucket.manifest(page).entries();

    assertThat(entries).extracting(Extent::offsets).containsExactly(OffsetSet.of(0, END));
    return entries.getFirst();
  }
}
