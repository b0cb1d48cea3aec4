package io.milena.common.files.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** A file or directory of a {@link MemoryDisk}, which can outlive its name while it is open. */
abstract sealed class Inode {

  final long number;
  long modifiedMs;

  /**
   * The position in the disk's journal after the last change that a flush of this inode commits.
   */
  long journalPosition;

  private Inode(long number, long modifiedMs) {
    this.number = number;
    this.modifiedMs = modifiedMs;
  }

  static final class Directory extends Inode {
    final TreeMap<String, Inode> entries = new TreeMap<>();

    Directory(long number, long modifiedMs) {
      super(number, modifiedMs);
    }
  }

  static final class File extends Inode {
    /** An unflushed write, or a truncation to {@code position} if there are no bytes. */
    private record Change(int position, byte[] bytes) {}

    private final List<Change> unflushed = new ArrayList<>();
    private Content durable = new Content();
    private Content cached = new Content();
    boolean isLocked;

    File(long number, long modifiedMs) {
      super(number, modifiedMs);
    }

    int size() {
      return cached.size;
    }

    /** Returns the page cache's array, which can be longer than {@link #size}. */
    byte[] array() {
      return cached.bytes;
    }

    void write(int position, byte[] bytes) {
      if (bytes.length > 0) {
        change(new Change(position, bytes));
      }
    }

    void truncate(int size) {
      if (size < cached.size) {
        change(new Change(size, new byte[0]));
      }
    }

    private void change(Change change) {
      unflushed.add(change);
      cached.apply(change);
    }

    void flush() {
      unflushed.forEach(durable::apply);
      unflushed.clear();
    }

    /**
     * Drops the unflushed writes, but leaves their bytes in the page cache, as Linux does after an
     * I/O error. The size of the file is metadata, which still reaches the disk.
     */
    void failFlush() {
      for (Change change : unflushed) {
        int end = change.position + change.bytes.length;
        if (change.bytes.length == 0) {
          durable.apply(change);
        } else if (end > durable.size) {
          durable.apply(new Change(durable.size, new byte[end - durable.size]));
        }
      }
      unflushed.clear();
    }

    /** Returns whether the page cache has bytes that no flush would write. */
    boolean hasUnwritablePages() {
      Content flushed = durable.copy();
      unflushed.forEach(flushed::apply);
      return !Arrays.equals(flushed.bytes, 0, flushed.size, cached.bytes, 0, cached.size);
    }

    /**
     * Keeps a random prefix of the unflushed changes. The next write can be torn, and can have
     * extended the file with zeros.
     */
    void losePower(RandomGenerator random) {
      if (unflushed.isEmpty()) {
        cached = durable.copy();
        return;
      }
      int kept = random.nextInt(3) == 0 ? 0 : random.nextInt(unflushed.size() + 1);
      unflushed.subList(0, kept).forEach(durable::apply);
      if (kept < unflushed.size() && random.nextBoolean()) {
        Change torn = unflushed.get(kept);
        if (torn.bytes.length > 1) {
          byte[] part = Arrays.copyOf(torn.bytes, 1 + random.nextInt(torn.bytes.length - 1));
          boolean isExtended = torn.position >= durable.size && random.nextBoolean();
          durable.apply(
              new Change(
                  torn.position, isExtended ? Arrays.copyOf(part, torn.bytes.length) : part));
        }
      }
      unflushed.clear();
      cached = durable.copy();
    }

    /** Returns a flushed copy of the current content. */
    File copy(long copyNumber) {
      File copy = new File(copyNumber, modifiedMs);
      copy.durable = cached.copy();
      copy.cached = cached.copy();
      return copy;
    }

    private static final class Content {
      byte[] bytes = new byte[0];
      int size;

      void apply(Change change) {
        int end = change.position + change.bytes.length;
        if (change.bytes.length == 0) {
          Arrays.fill(bytes, Math.min(end, size), size, (byte) 0);
          size = Math.min(end, size);
          return;
        }
        if (end > bytes.length) {
          bytes = Arrays.copyOf(bytes, Math.max(end, 2 * bytes.length));
        }
        System.arraycopy(change.bytes, 0, bytes, change.position, change.bytes.length);
        size = Math.max(size, end);
      }

      Content copy() {
        Content copy = new Content();
        copy.bytes = Arrays.copyOf(bytes, size);
        copy.size = size;
        return copy;
      }
    }
  }
}
