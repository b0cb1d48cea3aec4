package io.milena.storage.journal;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Copies the appends of one log to a journal, and tracks how far that has made the log durable. It
 * serves one journal ID, and is confined to the log's owner thread.
 *
 * <p>One rule chooses between the journal and a sync of the segment: a log that has at least {@link
 * JournalLimits#directBytes} per flush syncs its segment, because that costs less than writing the
 * batches twice. The last flush predicts the size of the next.
 */
public final class JournalWriter {

  private static final long NO_OFFSET = Long.MAX_VALUE;

  /** The end of this log's entries in a group. */
  private record Pending(long sequence, long nextOffset) {}

  private final GroupCommit groups;
  private final int directBytes;
  private final long journalId;
  private final Path log;
  private final LogSyncs syncs;

  /** The groups that may not be synced yet. There are at most two. */
  private final ArrayDeque<Pending> pending = new ArrayDeque<>(2);

  /** The journal has all appends from this offset up to {@link #nextOffset}. */
  private long firstOffset = NO_OFFSET;

  private long nextOffset;
  private long syncedOffset;
  private DirtySegments.@Nullable SegmentFile segment;
  private long bytesSinceFlush;
  private boolean wasLastFlushLarge;

  JournalWriter(GroupCommit groups, int directBytes, long journalId, Path log, LogSyncs syncs) {
    this.groups = groups;
    this.directBytes = directBytes;
    this.journalId = journalId;
    this.log = log;
    this.syncs = syncs;
  }

  public long journalId() {
    return journalId;
  }

  /**
   * Copies an append to the journal, unless the segment must or should be synced instead. The
   * manifest and the name of the segment must be durable, and the segment must have the batches.
   */
  public void append(JournalEntry entry, ByteBuffer batches) {
    bytesSinceFlush += entry.sizeBytes();
    boolean isDirect = wasLastFlushLarge || entry.sizeBytes() >= directBytes || syncs.hasFailed();
    long sequence = isDirect ? 0 : groups.add(segment(entry.baseOffset()), entry, batches);
    if (sequence == 0) {
      skip();
      return;
    }
    firstOffset = Math.min(firstOffset, entry.firstOffset());
    nextOffset = entry.nextOffset();
    removeSynced();
    if (!pending.isEmpty() && pending.getLast().sequence() == sequence) {
      pending.removeLast();
    }
    pending.addLast(new Pending(sequence, entry.nextOffset()));
  }

  private DirtySegments.SegmentFile segment(long baseOffset) {
    if (segment == null || segment.baseOffset() != baseOffset) {
      segment = new DirtySegments.SegmentFile(log, baseOffset, syncs);
    }
    return segment;
  }

  /** Records an append that the journal does not get. Only a sync of the segment covers it. */
  public void skip() {
    firstOffset = NO_OFFSET;
    pending.clear();
  }

  /** Returns whether the journal can make a range of offsets durable. The end is exclusive. */
  public boolean covers(long from, long to) {
    return firstOffset <= from && from < to && to <= nextOffset && !groups.isEnded();
  }

  /**
   * Runs an action on any thread once {@link #onFlushed} would advance, or the journal has ended.
   *
   * @param flushedOffset the offset below which the log is durable
   */
  public void whenSynced(long flushedOffset, Runnable action) {
    removeSynced();
    long sequence = 0;
    if (syncedOffset <= flushedOffset) {
      for (Pending group : pending) {
        if (sequence == 0 && group.nextOffset() > flushedOffset) {
          sequence = group.sequence();
        }
      }
    }
    groups.whenSynced(sequence, action);
  }

  /**
   * Ends a flush of either kind.
   *
   * @param flushedOffset the offset below which the log is known to be durable
   * @return the offset below which it is durable with the groups that have been synced
   */
  public long onFlushed(long flushedOffset) {
    wasLastFlushLarge = bytesSinceFlush >= directBytes;
    bytesSinceFlush = 0;
    removeSynced();
    return firstOffset <= flushedOffset ? Math.max(flushedOffset, syncedOffset) : flushedOffset;
  }

  private void removeSynced() {
    long synced = groups.syncedSequence();
    while (!pending.isEmpty() && pending.getFirst().sequence() <= synced) {
      syncedOffset = pending.removeFirst().nextOffset();
    }
  }
}
