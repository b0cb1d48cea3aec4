package io.milena.storage.manifest;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.SegmentSummary;

/**
 * A change of a {@link LogManifest}. It is encoded as its type, followed by its components in their
 * order.
 */
public sealed interface ManifestEvent {

  /** Encodes the event. */
  void write(BytesWriter out);

  /** The batches from an offset on have a leader epoch. This event precedes the first of them. */
  record EpochStarted(int epoch, long startOffset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 0, epoch, startOffset);
    }
  }

  /**
   * The log is a prefix of the log of the leader of an epoch, and may commit records of earlier
   * epochs in it. The encoding is that of an {@link EpochStarted} with a negative epoch, which
   * release 0.4.0 ignores, so that it can still read the file after a rollback.
   */
  record EpochConfirmed(int epoch) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 0, -1, epoch);
    }
  }

  /** The active segment has received the batch that identifies its file, but has not flushed it. */
  record SegmentIdentified(long baseOffset, long firstBatchCrc) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 1, baseOffset, firstBatchCrc);
    }
  }

  /**
   * The summarized bytes of a segment are on disk.
   *
   * @param startSnapshot the checksum of the producer snapshot at the base offset, or {@link
   *     SegmentSummary#UNKNOWN} if there is no such snapshot
   * @param endSnapshot the same for the end of the summary
   */
  record SegmentFlushed(SegmentSummary summary, long startSnapshot, long endSnapshot)
      implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 2);
      summary.write(out);
      numbers(out, startSnapshot, endSnapshot);
    }
  }

  /** The bytes after a position of a segment, and all later segments, may no longer exist. */
  record TruncationStarted(long baseOffset, int position) implements ManifestEvent {

    /** Removes all segments from the list. */
    public static final TruncationStarted EVERYTHING = new TruncationStarted(-1, 0);

    @Override
    public void write(BytesWriter out) {
      numbers(out, 3, baseOffset, position);
    }
  }

  /** The records from an offset on have been removed. */
  record Truncated(long endOffset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 4, endOffset);
    }
  }

  /** All segments are being deleted, the newest first. Those that remain are unchanged. */
  record RestartPrepared() implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 11);
    }
  }

  /** All segments have been deleted, and the empty log continues at an offset. */
  record Restarted(long startOffset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 5, startOffset);
    }
  }

  /** The records below an offset are deleted. Their segments may be removed from now on. */
  record StartAdvanced(long startOffset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 6, startOffset);
    }
  }

  /**
   * Like {@link StartAdvanced}, for a deletion that binds all replicas. The offset may be below the
   * log start offset.
   */
  record DeletionRecorded(long offset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 12, offset);
    }
  }

  /** Records may be missing from now on, because this replica or its leader compacts them. */
  record Compacted(CompactionState state) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 7, state.cleanOffset(), state.compactedOffset(), state.purgedOffset());
      numbers(out, state.purgeCount(), state.sourceEpoch(), state.sourcePurgeCount());
    }
  }

  /** A compacted segment is on disk, and is replacing the segments below {@code endOffset}. */
  record SwapStarted(SegmentSummary compacted, long endOffset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 8);
      compacted.write(out);
      numbers(out, endOffset);
    }
  }

  /** The compacted segment has replaced its originals, or recovery has restored them. */
  record SwapEnded(boolean isCommitted) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 9);
      out.bool(isCommitted);
    }
  }

  /**
   * The damage that has been neither repaired nor accepted has changed.
   *
   * @param firstLostOffset the offset from which records are missing, or {@link LogManifest#NONE}
   * @param scanOffset the offset from which recovery must scan the log, or {@link LogManifest#NONE}
   */
  record DamageRecorded(long firstLostOffset, long scanOffset) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 10, firstLostOffset, scanOffset);
    }
  }

  /**
   * The entries of the directory's journal that have this ID, and no others, belong to the log.
   * This event requires format level 11.
   *
   * @param journalId a new ID, or {@link LogManifest#NO_JOURNAL_ID}
   */
  record JournalIdChanged(long journalId) implements ManifestEvent {
    @Override
    public void write(BytesWriter out) {
      numbers(out, 13, journalId);
    }
  }

  /**
   * Decodes an event.
   *
   * @throws io.milena.common.UnreadableBytesException if a later release has written it
   */
  static ManifestEvent read(BytesReader in) {
    int type = in.int32();
    return switch (type) {
      case 0 -> {
        int epoch = in.int32();
        yield epoch < 0 ? new EpochConfirmed(in.int32()) : new EpochStarted(epoch, in.number());
      }
      case 1 -> new SegmentIdentified(in.number(), in.number());
      case 2 -> new SegmentFlushed(SegmentSummary.read(in), in.number(), in.number());
      case 3 -> new TruncationStarted(in.number(), in.int32());
      case 4 -> new Truncated(in.number());
      case 5 -> new Restarted(in.number());
      case 6 -> new StartAdvanced(in.number());
      case 7 ->
          new Compacted(
              new CompactionState(
                  in.number(), in.number(), in.number(), in.int32(), in.int32(), in.int32()));
      case 8 -> new SwapStarted(SegmentSummary.read(in), in.number());
      case 9 -> new SwapEnded(in.bool());
      case 10 -> new DamageRecorded(in.number(), in.number());
      case 11 -> new RestartPrepared();
      case 12 -> new DeletionRecorded(in.number());
      case 13 -> new JournalIdChanged(in.number());
      default -> throw in.corrupt("has an event of the unknown type " + type);
    };
  }

  private static void numbers(BytesWriter out, long... values) {
    for (long value : values) {
      out.number(value);
    }
  }
}
