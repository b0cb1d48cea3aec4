package io.milena.storage.segment;

import io.milena.storage.segment.SegmentIndex.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks up entries of a {@link SegmentIndex}. A reader holds one page of the index file and no file
 * descriptor, and is confined to one thread.
 *
 * <p><b>The caller must confirm an entry with the batch that it names</b>, because the file may
 * have been corrupted, or rewritten after a truncation. For the same reason, a file that cannot be
 * read has no entries. Lookups are then slower but still correct, and the scrubber reports the file
 * and rebuilds it.
 */
public final class IndexReader {

  private static final int PAGE_BYTES = 4096;

  private final SegmentIndex index;
  private final SegmentIndex.Kind kind;
  private final Supplier<Path> file;

  private @Nullable ByteBuffer page;
  private int pageStart;
  private int pageCount;

  IndexReader(SegmentIndex index, Supplier<Path> file) {
    this.index = index;
    this.kind = index.kind();
    this.file = file;
  }

  public int count() {
    return index.count();
  }

  /** Returns the number of the last entry whose relative offset is at most the given one, or -1. */
  public int floorByOffset(long relativeOffset) {
    return last(entry -> entry.relativeOffset() <= relativeOffset);
  }

  /**
   * Returns the number of the last entry that satisfies a condition, or -1. The entries that
   * satisfy it must precede all others.
   */
  int last(Predicate<Entry> condition) {
    int number = index.lastRecent(condition);
    if (number < 0 || number >= index.storedCount()) {
      return number;
    }
    try (FileChannel channel = open()) {
      int low = 0;
      int high = index.storedCount();
      // Most readers are near the end of the log, so the search tries the last page first.
      for (int probe = high - pageEntries(); high - low > pageEntries(); ) {
        if (condition.test(kind.entry(load(channel, probe, 1), 0))) {
          low = probe;
        } else {
          high = probe;
        }
        probe = (low + high) >>> 1;
      }
      ByteBuffer entries = load(channel, low, high - low);
      return low + SegmentIndex.countWhile(kind, entries, high - low, condition) - 1;
    } catch (IOException _) {
      return -1;
    }
  }

  /** Returns an entry, or null if there is none with that number or it cannot be read. */
  public @Nullable Entry get(int number) {
    if (number < 0 || number >= index.count()) {
      return null;
    }
    if (number >= index.storedCount()) {
      return index.recent(number);
    }
    ByteBuffer entries = page;
    if (entries == null || number < pageStart || number >= pageStart + pageCount) {
      int first = number - number % pageEntries();
      try (FileChannel channel = open()) {
        entries = load(channel, first, Math.min(pageEntries(), index.storedCount() - first));
      } catch (IOException _) {
        return null;
      }
    }
    return kind.entry(entries, number - pageStart);
  }

  private int pageEntries() {
    return Math.min(PAGE_BYTES / kind.entryBytes, index.storedCount());
  }

  private FileChannel open() throws IOException {
    return FileChannel.open(file.get(), StandardOpenOption.READ);
  }

  private ByteBuffer load(FileChannel channel, int first, int count) throws IOException {
    ByteBuffer entries = page != null ? page : ByteBuffer.allocate(pageEntries() * kind.entryBytes);
    page = entries;
    pageCount = 0;
    if (!SegmentIndex.read(kind, channel, first, count, entries)) {
      throw new IOException("the index file is too short");
    }
    pageStart = first;
    pageCount = count;
    return entries;
  }
}
