package io.milena.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.storage.segment.SegmentIndex.Entry;
import io.milena.storage.segment.SegmentIndex.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SegmentIndexTest {

  @TempDir Path directory;

  private final List<Entry> model = new ArrayList<>();
  private final Random random = new Random(Seeds.single());

  private Path file() {
    return directory.resolve("index");
  }

  private IndexReader reader(SegmentIndex index) {
    return new IndexReader(index, this::file);
  }

  private SegmentIndex grown(SegmentIndex start, int entries) throws IOException {
    SegmentIndex index = start;
    for (int i = 0; i < entries; i++) {
      Entry last = model.isEmpty() ? new Entry(0, 0) : model.getLast();
      model.add(
          new Entry(
              last.relativeOffset() + 1 + random.nextInt(5),
              last.value() + 4096 + random.nextInt(4096)));
      index = (index.isFull() ? index.spilled(file()) : index).with(model.getLast());
    }
    return index;
  }

  private int floor(long relativeOffset) {
    return (int) model.stream().filter(entry -> entry.relativeOffset() <= relativeOffset).count()
        - 1;
  }

  @ParameterizedTest
  @EnumSource
  @Seeded
  void findsWhatANaiveSearchFinds(Kind kind) throws Exception {
    SegmentIndex index = SegmentIndex.empty(kind);
    for (int round = 0; round < 60; round++) {
      index = grown(index, 1 + random.nextInt(round % 3 == 0 ? 1500 : 20));
      int end = model.getLast().relativeOffset() + 2 - random.nextInt(round % 2 == 0 ? 900 : 9);
      index = index.truncated(file(), end);
      model.removeIf(entry -> entry.relativeOffset() >= end);

      assertThat(index.count()).isEqualTo(model.size());
      assertThat(index.count() - index.storedCount()).isLessThanOrEqualTo(SegmentIndex.RECENT_MAX);
      assertThat(index.last()).isEqualTo(model.isEmpty() ? null : model.getLast());
      IndexReader reader = reader(index);
      for (int probe = 0; probe < 50; probe++) {
        long offset = random.nextInt(Math.max(1, end + 3)) - 1;
        int number = reader.floorByOffset(offset);
        assertThat(number).isEqualTo(floor(offset));
        assertThat(reader.get(number)).isEqualTo(number < 0 ? null : model.get(number));
      }
    }
  }

  /** The manifest has this checksum, so it must be the one that earlier releases compute. */
  @ParameterizedTest
  @EnumSource
  void summaryIsTheCrcOfTheWholeFile(Kind kind) throws Exception {
    SegmentIndex index = grown(SegmentIndex.empty(kind), 10_000).truncated(file(), 28_000);
    index.writeTo(file(), false);

    CRC32C crc = new CRC32C();
    crc.update(Files.readAllBytes(file()));
    assertThat(index.summary())
        .isEqualTo(new SegmentSummary.Entries(floor(27_999) + 1, (int) crc.getValue()))
        .isEqualTo(SegmentIndex.summaryOf(kind, file()));
  }

  @Test
  void truncationDoesNotAcceptACorruptFile() throws Exception {
    SegmentIndex index = grown(SegmentIndex.empty(Kind.OFFSET), 1000);
    byte[] bytes = Files.readAllBytes(file());
    bytes[7] ^= 1;
    Files.write(file(), bytes);
    assertThat(index.truncated(file(), 100)).isNull();
  }

  @Test
  void estimatesEncloseThePositionWithoutTheFile() throws Exception {
    SegmentIndex index = grown(SegmentIndex.empty(Kind.OFFSET), 100_000);
    Files.delete(file());
    int end = model.getLast().position();
    for (int distance = 1; distance < model.size(); distance += 1 + distance / 10) {
      Entry entry = model.get(model.size() - distance);
      int error = Math.max(64 * 1024, (end - entry.position()) / 2);
      assertThat(index.estimateFloor(entry.relativeOffset()))
          .isBetween(entry.position() - error, entry.position());
      assertThat(index.estimateCeiling(entry.relativeOffset()))
          .isBetween(entry.position(), entry.position() + error);
    }
  }

  @Test
  void laterEntriesAreInvisibleToEarlierHolders() throws Exception {
    SegmentIndex one = SegmentIndex.empty(Kind.OFFSET).with(new Entry(5, 100));
    SegmentIndex two = one.with(new Entry(9, 200));
    assertThat(reader(one).floorByOffset(100)).isZero();
    assertThat(reader(two).floorByOffset(100)).isEqualTo(1);
    SegmentIndex other = two.truncated(file(), 9).with(new Entry(7, 150));
    assertThat(two.last()).isEqualTo(new Entry(9, 200));
    assertThat(other.last()).isEqualTo(new Entry(7, 150));
  }
}
