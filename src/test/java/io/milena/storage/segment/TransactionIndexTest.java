package io.milena.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.storage.segment.LogView.AbortedTransaction;
import io.milena.storage.segment.TransactionIndex.Entry;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransactionIndexTest {

  @TempDir Path directory;

  private Path file() {
    return directory.resolve("00000000000000000000.txnindex");
  }

  private TransactionIndex filled() throws Exception {
    TransactionIndex index = TransactionIndex.create(file());
    index.append(new Entry(1, 0, 10, 11));
    index.append(new Entry(2, 5, 20, 12));
    index.append(new Entry(3, 12, 30, 31));
    return index;
  }

  private static List<AbortedTransaction> find(TransactionIndex index, long from, long to)
      throws Exception {
    return collect(index, from, to).stream()
        .map(entry -> new AbortedTransaction(entry.producerId(), entry.firstOffset()))
        .toList();
  }

  private static List<Entry> collect(TransactionIndex index, long from, long to) throws Exception {
    List<Entry> found = new ArrayList<>();
    index.collect(from, to, found);
    return found;
  }

  private static List<Entry> entries(TransactionIndex index) throws Exception {
    return collect(index, 0, Long.MAX_VALUE);
  }

  /**
   * Appends transactions whose markers are ten offsets apart, and which overlap their neighbors.
   */
  private static void append(TransactionIndex index, List<Entry> model, int count, Random random)
      throws Exception {
    for (int i = 0; i < count; i++) {
      long marker = 100 + 10L * model.size();
      Entry entry =
          new Entry(random.nextInt(9), marker - 1 - random.nextInt(40), marker, marker - 40);
      index.append(entry);
      model.add(entry);
    }
  }

  @Test
  void thereIsNoFileWithoutAbortedTransactions() throws Exception {
    try (TransactionIndex index = TransactionIndex.create(file())) {
      assertThat(index.isEmpty()).isTrue();
      assertThat(find(index, 0, 100)).isEmpty();
      index.truncateTo(0);
    }
    assertThat(file()).doesNotExist();
  }

  @Test
  void overlappingTransactionsAreFound() throws Exception {
    try (TransactionIndex index = filled()) {
      assertThat(find(index, 0, 5)).containsExactly(new AbortedTransaction(1, 0));
      assertThat(find(index, 11, 100))
          .containsExactly(new AbortedTransaction(2, 5), new AbortedTransaction(3, 12));
      assertThat(find(index, 31, 100)).isEmpty();
      assertThat(index.collect(0, 31, new ArrayList<>())).as("no need to look further").isTrue();
      assertThat(index.collect(0, 32, new ArrayList<>())).isFalse();
    }
    assertThat(Files.size(file())).isEqualTo(3 * 34);
  }

  @Test
  @Seeded
  void largeIndexFindsWhatANaiveSearchFinds() throws Exception {
    Random random = new Random(Seeds.single());
    List<Entry> model = new ArrayList<>();
    try (TransactionIndex index = TransactionIndex.create(file())) {
      for (int round = 0; round < 12; round++) {
        // The truncation removes at most 500 entries.
        append(index, model, random.nextInt(501, 16 * TransactionIndex.BLOCK_ENTRIES), random);
        long end = model.getLast().lastOffset() - random.nextInt(5000);
        index.truncateTo(end);
        model.removeIf(entry -> entry.lastOffset() >= end);
        for (int probe = 0; probe < 20; probe++) {
          long from = random.nextLong(end + 50);
          long to = from + 1 + random.nextInt(3000);
          assertThat(collect(index, from, to))
              .isEqualTo(
                  model.stream()
                      .filter(e -> e.lastOffset() >= from && e.firstOffset() < to)
                      .toList());
        }
        assertThat(index.summary())
            .isEqualTo(TransactionIndex.summaryOf(file(), Integer.MAX_VALUE));
      }
      assertThat(model.size())
          .as("blocks have been merged")
          .isGreaterThan(TransactionIndex.BLOCKS_MAX * TransactionIndex.BLOCK_ENTRIES);
    }
  }

  @Test
  void lookupReadsAndVerifiesOnlyTheEntriesNearItsRange() throws Exception {
    List<Entry> model = new ArrayList<>();
    try (TransactionIndex index = TransactionIndex.create(file())) {
      append(index, model, 10_000, new Random(2));
      try (FileChannel channel = FileChannel.open(file(), StandardOpenOption.WRITE)) {
        channel.write(ByteBuffer.allocate(34), 5_000 * 34);
      }
      for (int number : new int[] {0, 4_000, 6_000, 9_999}) {
        long marker = model.get(number).lastOffset();
        assertThat(collect(index, marker, marker + 1)).contains(model.get(number));
      }
      long lost = model.get(5_000).lastOffset();
      assertThatThrownBy(() -> collect(index, lost, lost + 1))
          .isInstanceOf(TransactionIndex.CorruptIndexException.class);
      assertThatThrownBy(index::verify).isInstanceOf(TransactionIndex.CorruptIndexException.class);
    }
  }

  @Test
  void markersComeInOrder() throws Exception {
    try (TransactionIndex index = filled()) {
      assertThatThrownBy(() -> index.append(new Entry(4, 0, 30, 31)))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void truncationDropsMarkersFromTheOffsetOn() throws Exception {
    try (TransactionIndex index = filled()) {
      index.truncateTo(30);
      assertThat(entries(index)).hasSize(2);
      index.append(new Entry(5, 25, 26, 27));
      index.truncateTo(20);
      assertThat(entries(index)).containsExactly(new Entry(1, 0, 10, 11));
    }
    try (TransactionIndex index = TransactionIndex.open(file())) {
      assertThat(entries(index)).hasSize(1);
    }
  }

  @Test
  void everyFlippedBitOfAnEntryChangesTheSummary() throws Exception {
    filled().close();
    SegmentSummary.Entries valid = TransactionIndex.summaryOf(file(), Integer.MAX_VALUE);
    byte[] bytes = Files.readAllBytes(file());
    for (int bit = 8 * Short.BYTES; bit < 8 * 34; bit++) {
      byte[] flipped = bytes.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      Files.write(file(), flipped);
      try (TransactionIndex index = TransactionIndex.open(file())) {
        assertThat(index.summary()).isNotEqualTo(valid);
      }
    }
  }

  @Test
  void followsARenameAndADelete() throws Exception {
    try (TransactionIndex index = filled()) {
      Path moved = directory.resolve("moved");
      index.renameTo(moved);
      assertThat(entries(index)).hasSize(3);
      assertThat(file()).doesNotExist();
      index.delete();
      assertThat(moved).doesNotExist();
    }
  }
}
