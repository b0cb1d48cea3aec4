package io.milena.storage;

import io.milena.common.Clock;
import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.journal.Journal;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Moves a log to another log directory of the node while it is being read and written (KIP-113).
 * The log is copied into a {@code -future} directory as a follower would copy it, validating every
 * batch, until the copy has almost caught up. The log's owner thread then copies the remainder and
 * switches to the copy.
 *
 * <p>A crash before the copy has its final name leaves the log in its original directory. A crash
 * after that, but before the old directory is marked for deletion, leaves two logs, of which the
 * copy is {@linkplain LogDirectory#isMovedHere marked}. {@link #copy} and {@link #abandon} must be
 * called from a single thread. {@link #finish} runs on the log's owner thread while that thread
 * waits.
 */
public final class LogMove {

  /** The most that the owner thread copies itself, which blocks it for a few milliseconds. */
  static final long REMAINING_BYTES_MAX = 1 << 20;

  private static final int CHUNK_BYTES = 1 << 20;

  private final PartitionLog source;
  private final Uuid topicId;
  private final Path future;
  private final Path target;
  private final DiskReserve reserve;
  private final Journal journal;
  private final Clock clock;
  private volatile @Nullable PartitionLog copy;

  /**
   * The source's truncations when the copy was last empty. Only the owner thread writes this,
   * because another thread could count a truncation that the source's view does not show yet.
   */
  private int truncations;

  /**
   * Prepares a move and suspends compaction of the source log.
   *
   * @param target the log directory on the destination disk
   */
  public LogMove(PartitionLog source, Uuid topicId, LogDirectory target, Clock clock) {
    this.source = source;
    this.topicId = topicId;
    this.future =
        target.path().resolve(LogFiles.uniqueName(source.partition(), LogFiles.FUTURE_DIRECTORY));
    this.target = target.logPath(source.partition());
    this.reserve = target.reserve();
    this.journal = target.journal();
    this.clock = clock;
    this.truncations = source.truncations();
    // Otherwise the copy could get a record and miss the tombstone that was purged meanwhile.
    source.setMoving(true);
  }

  /** Returns the number of bytes copied so far. This method is thread-safe. */
  public long copiedBytes() {
    PartitionLog now = copy;
    return now == null ? 0 : now.view().sizeBytes();
  }

  /** Returns the end offset of the copy. This method is thread-safe. */
  public long copiedToOffset() {
    PartitionLog now = copy;
    return now == null ? 0 : now.view().logEndOffset();
  }

  /**
   * Copies the log up to its current end offset and flushes the copy. If the log has been
   * truncated, this method returns early, and {@link #finish} discards the copy.
   *
   * @return false if copying was stopped
   * @throws LogFailedException if the copy cannot be written or the log is corrupt
   * @throws IOException if the log cannot be read
   */
  public boolean copy(CompactionThrottle pace) throws IOException {
    PartitionLog to = copy;
    if (to == null) {
      to = begin();
    }
    try {
      return copyToEnd(to, pace);
    } catch (IOException failure) {
      if (mayHaveDiverged()) {
        return true;
      }
      throw failure;
    }
  }

  private boolean mayHaveDiverged() {
    return source.truncations() != truncations;
  }

  private boolean copyToEnd(PartitionLog to, CompactionThrottle pace) throws IOException {
    // Records appended after this point are copied in the next round or by the owner thread.
    long end = source.view().logEndOffset();
    while (!mayHaveDiverged()) {
      LogView from = source.view();
      if (from.logStartOffset() > to.logEndOffset()) {
        restartCopy(to, from);
      }
      if (to.logEndOffset() >= Math.min(end, from.logEndOffset())) {
        break;
      }
      if (!pace.proceed(copyChunk(from, to))) {
        return false;
      }
    }
    to.flush(to.logEndOffset());
    return true;
  }

  /**
   * Appends the source's later records to a copy that was filled from a backup, quarantines the
   * source, and gives the copy its name. The source must not be in service. Both logs are closed
   * afterwards.
   *
   * @return false if the source does not continue the copy with valid records; it is then unchanged
   * @throws LogFailedException if the copy cannot be written or renamed
   */
  public boolean replaceSource() {
    PartitionLog to = Objects.requireNonNull(copy);
    LogView from = source.view();
    try {
      while (to.logEndOffset() < from.logEndOffset()) {
        copyChunk(from, to);
      }
    } catch (IOException _) {
      return false;
    }
    to.updateCompaction(to.view().compaction().cleanedTo(0)).run();
    to.close();
    to.continueManifestOf(source);
    source.discard();
    try {
      if (from.sizeBytes() > 0) {
        rename(
            target,
            target.resolveSibling(
                LogFiles.uniqueName(source.partition(), LogFiles.STRAY_DIRECTORY)));
      } else {
        LogFiles.deleteRecursively(target);
      }
      rename(future, target);
      return true;
    } catch (IOException e) {
      throw LogFailedException.of(target, "replacing it with its backup", e);
    }
  }

  /** Creates the empty copy. Only a caller of {@link #replaceSource} needs this. */
  public PartitionLog begin() {
    PartitionLog opened =
        PartitionLog.open(
                future, source.partition(), topicId, source.config(), clock, OpenState.UNKNOWN)
            .log();
    opened.keepFree(reserve);
    copy = opened;
    return opened;
  }

  /** Restarts the copy at the log start offset, or at the start of the batch that contains it. */
  private static void restartCopy(PartitionLog to, LogView from) throws IOException {
    long start = from.logStartOffset();
    long first =
        from.gapAt(start, false) != null
            ? start
            : from.read(start, 1, from.logEndOffset(), false).firstBatchBaseOffset();
    to.truncateFullyAndStartAt(Math.min(start, first)).run();
  }

  private int copyChunk(LogView from, PartitionLog to) throws IOException {
    // If the log start offset is inside a batch, the copy ends before that batch.
    long next = Math.max(to.logEndOffset(), from.logStartOffset());
    MemoryRecords gap = from.gapAt(next, false);
    if (gap != null && next >= gapsUpTo(to)) {
      append(to, gap);
      return gap.sizeInBytes();
    }
    FileRegion region = from.read(next, CHUNK_BYTES, from.logEndOffset(), true);
    if (!(region instanceof SegmentRegion(FileChannel channel, long position, int size, long _))
        || channel == null
        || size == 0) {
      throw new IOException(
          source.directory()
              + " has no batch at offset "
              + to.logEndOffset()
              + ", although the offset is in range");
    }
    ByteBuffer bytes = SegmentReader.readFully(channel, position, size);
    long before = to.logEndOffset();
    to.updateCompaction(from.compaction().withGapsUpTo(gapsUpTo(to))).run();
    append(to, MemoryRecords.readableRecords(bytes));
    if (to.logEndOffset() == before) {
      throw new IOException(
          source.directory()
              + " has no complete batch at offset "
              + before
              + ", although the offset is in range");
    }
    return size;
  }

  private void append(PartitionLog to, MemoryRecords batches) throws IOException {
    if (to.appendAsFollower(batches, clock.wallClockMs()).run()
        instanceof AppendOutcome.Rejected(var _, String message, var _)) {
      throw new IOException(source.directory() + ": " + message);
    }
  }

  private static long gapsUpTo(PartitionLog log) {
    return log.view().compaction().compactedOffset();
  }

  /**
   * Copies the remaining records, gives the copy its final name and switches the log to it.
   *
   * @param owned the log, accessed on its owner thread
   * @param highWatermark the high watermark (exclusive)
   * @return the old files, which no longer belong to the log, or empty if the copy is too far
   *     behind or the log was truncated. The caller then continues copying, and tries again.
   * @throws LogFailedException if the copy cannot be written; the log is unchanged
   * @throws IOException if the log cannot be read or the copy cannot be renamed
   */
  public Optional<OldFiles> finish(PartitionLog owned, long highWatermark) throws IOException {
    PartitionLog to = copy;
    if (owned != source || to == null) {
      throw new IllegalStateException(owned.partition() + " is not the log that was copied");
    }
    LogView from = owned.view();
    if (mayHaveDiverged()) {
      to.truncateFullyAndStartAt(0).run();
      truncations = owned.truncations();
      return Optional.empty();
    }
    if (from.logStartOffset() > to.logEndOffset()
        || (to.logEndOffset() < from.logEndOffset()
            && from.availableBytes(to.logEndOffset(), from.logEndOffset()) > REMAINING_BYTES_MAX)) {
      return Optional.empty();
    }
    while (to.logEndOffset() < from.logEndOffset()) {
      copyChunk(from, to);
    }
    to.advanceLogStartOffset(from.deletedOffset()).run();
    to.expireBelow(from.logStartOffset()).run();
    to.adoptProducers(owned);
    to.updateCompaction(from.compaction().withGapsUpTo(gapsUpTo(to))).run();
    to.close();
    to.continueManifestOf(source);
    Files.write(future.resolve(LogDirectory.MOVED_MARKER), new byte[0]);
    AtomicFileWriter.syncDirectory(future);
    var _ = journal.restore(target); // The log may have been here before.
    rename(future, target);
    PartitionLog reopened;
    try {
      reopened =
          PartitionLog.open(
                  target,
                  owned.partition(),
                  topicId,
                  owned.config(),
                  clock,
                  new OpenState(from.logEndOffset(), to.manifestNumber(), true))
              .log();
      var _ = reopened.holdLosses();
    } catch (LogFailedException failure) {
      rename(target, future);
      throw failure;
    }
    reopened.keepFree(reserve);
    reopened.useJournal(journal);
    OldFiles old = owned.switchTo(reopened, highWatermark);
    source.setMoving(false);
    return Optional.of(old);
  }

  private static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    AtomicFileWriter.syncDirectory(to.getParent());
  }

  /** Deletes the partial copy. Has no effect if the move has completed. */
  public void abandon() {
    PartitionLog now = copy;
    copy = null;
    source.setMoving(false);
    try {
      if (now != null && Files.exists(future)) {
        now.delete();
      }
    } catch (LogFailedException failure) {
      // The copy is deleted at the next startup.
    }
  }
}
