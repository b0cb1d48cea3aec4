package io.milena.storage.journal;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A group that is being formed or written. This class is not thread-safe. */
final class PendingGroup {

  final long sequence;

  /** The actions that wait for the sync of this group. */
  final List<Runnable> waiters = new ArrayList<>();

  private final List<JournalEntry> previous;
  private final List<JournalEntry> entries = new ArrayList<>();
  private ByteBuffer buffer;

  /** Creates the first group of a journal. */
  PendingGroup() {
    this(1, List.of(), ByteBuffer.allocate(StoredGroup.HEADER_BYTES));
  }

  private PendingGroup(long sequence, List<JournalEntry> previous, ByteBuffer buffer) {
    this.sequence = sequence;
    this.previous = previous;
    this.buffer = buffer.clear().position(StoredGroup.HEADER_BYTES);
  }

  /** Returns the following group, which takes over the buffer of one that has been written. */
  PendingGroup next(PendingGroup written) {
    return new PendingGroup(sequence + 1, entries, written.buffer);
  }

  int entryCount() {
    return entries.size();
  }

  /** Returns the bytes that the group occupies in a file. */
  int sizeBytes() {
    return (int) StoredGroup.sizeOf(batchBytes(), previous.size(), entries.size());
  }

  /** Returns {@link #sizeBytes} as it would be with one more entry. */
  long sizeBytesWith(JournalEntry entry) {
    return StoredGroup.sizeOf(
        batchBytes() + entry.sizeBytes(), previous.size(), entries.size() + 1);
  }

  private long batchBytes() {
    return (long) buffer.position() - StoredGroup.HEADER_BYTES;
  }

  /** Adds an entry, and copies its batches. */
  void add(JournalEntry entry, ByteBuffer batches) {
    int needed = Math.toIntExact(sizeBytesWith(entry));
    if (needed > buffer.capacity()) {
      int capacity = Integer.highestOneBit(2 * needed - 1);
      buffer =
          Arena.ofAuto()
              .allocate(capacity, StoredGroup.BLOCK_BYTES)
              .asByteBuffer()
              .put(buffer.flip());
    }
    buffer.put(batches.duplicate());
    entries.add(entry);
  }

  /** Returns the bytes to write. No entry may be added afterwards. */
  ByteBuffer seal(long salt) {
    StoredGroup.seal(buffer, salt, sequence, previous, entries);
    return buffer;
  }
}
