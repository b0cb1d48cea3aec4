package io.milena.storage.journal;

import java.nio.ByteBuffer;

/**
 * Describes one write to a segment.
 *
 * @param journalId the {@link io.milena.storage.manifest.LogManifest#journalId} of the log
 * @param baseOffset the base offset of the segment
 * @param position where the batches are in the segment's file
 * @param firstOffset the log end offset before the write
 * @param nextOffset the log end offset after it
 * @param flushedOffset the offset below which the log was durable at that time
 */
public record JournalEntry(
    long journalId,
    long baseOffset,
    int position,
    int sizeBytes,
    long firstOffset,
    long nextOffset,
    long flushedOffset) {

  static final int BYTES = 48;

  void write(ByteBuffer out) {
    out.putLong(journalId).putLong(baseOffset).putInt(position).putInt(sizeBytes);
    out.putLong(firstOffset).putLong(nextOffset).putLong(flushedOffset);
  }

  static JournalEntry read(ByteBuffer in) {
    return new JournalEntry(
        in.getLong(),
        in.getLong(),
        in.getInt(),
        in.getInt(),
        in.getLong(),
        in.getLong(),
        in.getLong());
  }
}
