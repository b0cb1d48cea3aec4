package io.milena.log;

import io.milena.files.AtomicFileWriter;
import io.milena.log.batch.LogConfig;
import io.milena.log.producer.ProducerReplay;
import io.milena.log.producer.ProducerSnapshots;
import io.milena.log.producer.ProducerStates;
import io.milena.log.segment.CompactionState;
import io.milena.log.segment.ForceFailedException;
import io.milena.log.segment.LeaderEpochHistory;
import io.milena.log.segment.LogFailedException;
import io.milena.log.segment.LogFiles;
import io.milena.log.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * What the owner of a log keeps of it in memory. {@link LogAppender}, {@link LogFlusher}, {@link
 * LogTruncation} and {@link SegmentReplacement} work on it for {@link PartitionLog}. One thread at
 * a time; any thread reads what is volatile.
 */
final class LogState {

  final TopicPartition partition;
  final ProducerSnapshots snapshots;
  final SegmentList segments;

  Path directory;
  LogConfig config;

  /** Replaced only when the log goes on for another one, see {@link PartitionLog#switchTo}. */
  ProducerStates producers;

  long logStartOffset;
  long logEndOffset;
  LeaderEpochHistory epochs;

  /** Changed only by {@link #saveCompaction}. */
  CompactionState compaction;

  /** How often files have been created, removed or replaced, by this process or before. */
  int directoryChanges = 1;

  /** So many of these changes are on disk. */
  int directoryChangesForced;

  /** How often something has been taken back from the end. */
  int truncations;

  /** Everything below is on disk. */
  volatile long recoveryPoint;

  /**
   * The range of offsets that holds the newest batches that require a sync; the end is exclusive.
   */
  private long syncRequiredFrom;

  private long syncRequiredTo;

  volatile PublishedView view;

  private LeaderEpochHistory savedEpochs;

  LogState(Path directory, TopicPartition partition, LogConfig config, LogLoader loaded) {
    this.directory = directory;
    this.partition = partition;
    this.config = config;
    this.producers = loaded.producers;
    this.snapshots = loaded.snapshots;
    this.segments = new SegmentList(loaded.segments.values().toArray(Segment[]::new));
    this.logStartOffset = loaded.logStartOffset;
    this.logEndOffset = loaded.logEndOffset;
    this.epochs = loaded.epochs;
    this.savedEpochs = loaded.savedEpochs;
    this.compaction = loaded.compaction;
    this.view = newView();
  }

  /** Records that the given range of offsets holds a batch that requires a sync. */
  void requireSync(long from, long to) {
    syncRequiredFrom = recoveryPoint >= syncRequiredTo ? from : Math.min(syncRequiredFrom, from);
    syncRequiredTo = to;
  }

  /** See {@link ReplicatedLog#firstOffsetAwaitingSync}. */
  long firstOffsetAwaitingSync() {
    return recoveryPoint >= syncRequiredTo
        ? logEndOffset
        : Math.min(logEndOffset, Math.max(syncRequiredFrom, recoveryPoint));
  }

  /** Shows readers what the log is now. */
  void publish() {
    view = newView();
  }

  private PublishedView newView() {
    Segment active = segments.active();
    return new PublishedView(
        segments.array(),
        segments.sealedBytes(),
        logStartOffset,
        logEndOffset,
        active.sizeBytes(),
        active.heapOffsetIndex(),
        active.heapTimeIndex(),
        epochs,
        compaction);
  }

  /** Durably stores a compaction state, unless it is the current one. Does not publish. */
  void saveCompaction(CompactionState state) throws IOException {
    if (!state.equals(compaction)) {
      CompactionStateFile.write(directory, state);
      compaction = state;
    }
  }

  /** Makes a later offset the first that can be read. Does not publish. */
  void moveLogStart(long offset) {
    logStartOffset = offset;
    epochs = epochs.truncatedFromStart(offset);
    producers.onLogStartOffset(offset);
  }

  /**
   * Writes the leader epochs when their file is behind. The next flush has it on disk: a change of
   * leaders waits for this, in each of its partitions.
   */
  void saveEpochs() {
    try {
      writeEpochs();
    } catch (IOException e) {
      throw LogFailedException.of(directory, "writing " + LogLoader.EPOCHS_FILE, e);
    }
  }

  /** The same where it can wait for space: a log is truncated on a full disk, too. */
  void noteEpochs() throws IOException {
    try {
      writeEpochs();
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) {
        throw e;
      }
    }
  }

  private void writeEpochs() throws IOException {
    if (!epochs.equals(savedEpochs)) {
      CheckpointFile.writeEpochs(directory.resolve(LogLoader.EPOCHS_FILE), epochs);
      savedEpochs = epochs;
      directoryChanges++;
    }
  }

  /** Has the names of the files on disk, and the small ones themselves. Any thread. */
  void forceDirectory() throws IOException {
    try {
      LogFiles.force(directory.resolve(PartitionMetadataFile.NAME));
      LogFiles.force(directory.resolve(LogLoader.EPOCHS_FILE));
      AtomicFileWriter.syncDirectory(directory);
    } catch (IOException e) {
      throw ForceFailedException.of(directory, e);
    }
  }

  /**
   * Takes producer state back to the end of the log, which has been taken back. It is worked out
   * anew from a snapshot and all batches behind it only where too much is gone: that may be a
   * gigabyte of them, while a change of leaders takes a few batches, and clients wait.
   */
  void truncateProducers() throws IOException {
    snapshots.deleteAfter(logEndOffset);
    if (producers.truncateTo(logEndOffset)) {
      return;
    }
    // Time plays no part: what had expired is gone from the snapshots, or will expire again.
    snapshots.reload(producers, logStartOffset, logEndOffset, 0, Long.MAX_VALUE);
    ProducerReplay.replay(List.of(segments.array()), producers);
  }

  /**
   * Notes that the log is sound up to its end: once that is on disk, no start need read it again.
   * Without space for that the next one does.
   */
  void noteChecked() throws IOException {
    try {
      segments.active().writeIndexes(false);
      writeEpochs();
      takeSnapshot(false);
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) {
        throw e;
      }
    }
  }

  /** Writes what is known of producers at the end of the log. */
  void takeSnapshot(boolean force) throws IOException {
    if (logEndOffset > logStartOffset) {
      snapshots.take(producers, force);
    }
  }

  /** Takes segments out of the log; their files go after {@code file.delete.delay.ms}. */
  void removeSegments(int from, int to, long nowMs) throws IOException {
    if (from >= to) {
      return;
    }
    for (Segment segment : segments.remove(from, to)) {
      snapshots.delete(segment.baseOffset());
      expire(segment, nowMs);
    }
  }

  /**
   * Marks the files of a segment that leaves the log.
   *
   * @param nowMs wall-clock time from which their delay counts; 0 for none
   */
  void expire(Segment segment, long nowMs) throws IOException {
    segments.expire(segment, nowMs == 0 ? 0 : nowMs + config.fileDeleteDelayMs());
  }
}
