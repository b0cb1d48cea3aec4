package io.milena.storage.scrub;

import io.milena.storage.LogCommand;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.Fillers;
import io.milena.storage.scrub.RepairRules.Origin;
import io.milena.storage.scrub.RepairSources.Source;
import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.RebuiltIndexes;
import io.milena.storage.segment.RepairOutcome;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Repairs the corruption in one segment, without discarding a batch that no other replica has.
 *
 * <ol>
 *   <li>If another replica has the batches that were stored in the corrupt range, they are written
 *       over it ({@link RepairRules}). The replica stays in service. A crash during the write
 *       leaves a part of the range corrupt, which is found and repaired again.
 *   <li>Otherwise, if another replica verifies everything that this one would copy from it, the log
 *       is failed. The replica then goes offline, truncates its log and catches up.
 *   <li>Otherwise the log is left as it is.
 * </ol>
 */
final class SegmentRepair {

  private final SegmentSnapshot log;
  private final int index;
  private final Segment segment;
  private final LogCommand.Owner owner;
  private final RepairSources sources;
  private final BiConsumer<Corruption, RepairOutcome> listener;

  /** Whether this is part of an {@link OfflineRepair}. */
  private final boolean isOffline;

  private RepairOutcome outcome = RepairOutcome.VALID;
  private boolean isComplete = true;

  /** The offset after the last valid batch that was read. */
  private long readOffset;

  /** The position that was overwritten last. If it is still corrupt, the disk lost the write. */
  private int overwritten = -1;

  /**
   * The {@link Segment#overwrites} that the verifier has seen. If there are more, a concurrent
   * repair may already have restored and reported the range that the verifier has found corrupt.
   */
  private int seenOverwrites;

  SegmentRepair(
      SegmentSnapshot log,
      int index,
      LogCommand.Owner owner,
      RepairSources sources,
      BiConsumer<Corruption, RepairOutcome> listener,
      boolean isOffline) {
    this.log = log;
    this.index = index;
    this.segment = log.segment(index);
    this.owner = owner;
    this.sources = sources;
    this.listener = listener;
    this.isOffline = isOffline;
    this.seenOverwrites = segment.overwrites();
    this.readOffset = segment.baseOffset();
  }

  /** Returns the outcome for the last corruption that was found. */
  RepairOutcome outcome() {
    return outcome;
  }

  /** Returns whether {@link #nextBatch} has left out no batch. */
  boolean isComplete() {
    return isComplete;
  }

  /**
   * Returns the next valid batch, after repairing or skipping any corruption before it.
   *
   * @param firstOffset the first offset of interest; corruption that ends before it is ignored
   * @param lastOffset the last offset of interest; no corruption that extends past it is skipped
   * @return null at the end of the segment, or if there is no point in continuing
   */
  @Nullable BatchHeader nextBatch(SegmentVerifier verifier, long firstOffset, long lastOffset)
      throws IOException, InterruptedException {
    while (true) {
      BatchHeader batch = read(verifier);
      Corruption corruption = verifier.corruption();
      if (corruption == null) {
        return batch;
      }
      if (!isCurrent()) {
        // A concurrent truncation looks like corruption.
        outcome = RepairOutcome.POSTPONED;
        isComplete = false;
        return null;
      }
      if (corruption.nextOffset() > firstOffset) {
        RepairOutcome attempted = repair(corruption);
        if (attempted.isUnresolved() && segment.overwrites() != seenOverwrites) {
          seenOverwrites = segment.overwrites();
          verifier.reread();
          continue;
        }
        outcome = attempted;
        // Only a copy of another log can fill a gap, and that log must have the whole gap.
        if (corruption.sizeBytes() == 0
            && outcome == RepairOutcome.UNREPAIRABLE
            && !segment.precedesPermanentGap()
            && sources.allLack(corruption.nextOffset() - 1)) {
          segment.markPermanentGap();
        }
        listener.accept(corruption, outcome);
        if (outcome == RepairOutcome.REPAIRED) {
          verifier.reread();
          continue;
        }
      }
      isComplete = false;
      if (outcome == RepairOutcome.RECOPYING || corruption.nextOffset() > lastOffset) {
        return null;
      }
      verifier.skip(corruption);
    }
  }

  private @Nullable BatchHeader read(SegmentVerifier verifier) throws IOException {
    int token = owner.beginRead();
    try {
      BatchHeader batch = verifier.next();
      readOffset = batch == null ? readOffset : batch.nextOffset();
      return batch;
    } finally {
      owner.endRead(token);
    }
  }

  /**
   * Fails a log whose segment returns I/O errors, if another replica verifies its own log. The
   * bytes are not overwritten, because that would have to read the bad sectors.
   *
   * @param firstOffset the first offset of interest
   */
  RepairOutcome recopyUnreadable(long firstOffset, IOException failure)
      throws IOException, InterruptedException {
    if (!isCurrent()) {
      return RepairOutcome.POSTPONED;
    }
    long endOffset = log.endOffset(index);
    long offset =
        Math.max(segment.baseOffset(), Math.min(Math.max(firstOffset, readOffset), endOffset - 1));
    String description = segment.file() + " cannot be read: " + failure.getMessage();
    return repairAndReport(new Corruption(0, 0, offset, endOffset, false, false, description));
  }

  private RepairOutcome repairAndReport(Corruption corruption)
      throws IOException, InterruptedException {
    outcome = repair(corruption);
    listener.accept(corruption, outcome);
    return outcome;
  }

  /** Rebuilds the offset index and the time index of a sealed segment whose batches are valid. */
  void rebuildIndexes(String fault) throws IOException, InterruptedException {
    try (RebuiltIndexes rebuilt = RebuiltIndexes.of(segment, log.indexIntervalBytes())) {
      if (write(new LogCommand.ReplaceIndexes(log, index, rebuilt))) {
        listener.accept(
            inIndex("the indexes of %s (%s)".formatted(segment.file(), fault)),
            RepairOutcome.REPAIRED);
      }
    }
  }

  /**
   * Marks the segment for a rescan, which rebuilds its indexes when the log is next opened, and
   * reopens the log now if another replica can take over.
   */
  RepairOutcome rebuildTransactionIndex(String fault) throws IOException, InterruptedException {
    if (!isCurrent()) {
      return RepairOutcome.POSTPONED;
    }
    requireRescan();
    Corruption corruption =
        inIndex(
            "the transaction index of %s (%s), which read_committed consumers need. It is rebuilt from the intact records when the log is next opened; restart the node if it has the only replica"
                .formatted(segment.file(), fault));
    RepairOutcome result = repair(corruption);
    listener.accept(corruption, result);
    return result;
  }

  /** Makes recovery scan the segment when the log is next opened. */
  void requireRescan() throws IOException, InterruptedException {
    write(new LogCommand.RequireScan(log, index));
  }

  /**
   * Fails a log that has lost segment files, if another replica verifies its own log from the first
   * offset that may be lost. The segment must be the first one.
   */
  RepairOutcome recopyLog(long firstLostOffset) throws IOException, InterruptedException {
    Corruption corruption =
        new Corruption(
            0,
            0,
            firstLostOffset,
            log.view().logEndOffset(),
            false,
            false,
            "a segment file is missing in " + segment.file().getParent());
    return repairAndReport(corruption);
  }

  private Corruption inIndex(String description) {
    return new Corruption(
        0, 0, segment.baseOffset(), log.endOffset(index), false, true, description);
  }

  private RepairOutcome repair(Corruption corruption) throws IOException, InterruptedException {
    boolean isPostponed = false;
    Map<Source, VerifiedBatches> candidates = new LinkedHashMap<>();
    for (Source source : sources.list()) {
      VerifiedBatches offer = request(source, corruption.firstOffset(), true);
      if (offer == null) {
        isPostponed |= source.isInSync();
        continue;
      }
      ByteBuffer replacement =
          corruption.sizeBytes() == 0 ? ByteBuffer.allocate(0) : replacement(corruption, offer);
      if (replacement.hasRemaining()) {
        return overwrite(corruption.position(), replacement);
      }
      // The offer for a missing file may begin with corrupt records that have since been deleted.
      if (source.allowsRecopy() && (corruption.sizeBytes() == 0 || !offer.corrupt())) {
        candidates.put(source, offer);
      }
    }
    for (Map.Entry<Source, VerifiedBatches> candidate : candidates.entrySet()) {
      RepairOutcome recopied = recopy(candidate.getKey(), candidate.getValue(), corruption);
      if (recopied == RepairOutcome.RECOPYING) {
        return recopied;
      }
      isPostponed |= recopied == RepairOutcome.POSTPONED;
    }
    return isPostponed ? RepairOutcome.POSTPONED : RepairOutcome.UNREPAIRABLE;
  }

  /** Returns null if the other replica is unavailable, or its response was corrupted. */
  private @Nullable VerifiedBatches request(Source source, long offset, boolean withBytes) {
    try {
      VerifiedBatches batches = sources.read(source.nodeId(), offset, withBytes);
      return batches.isAltered() ? null : batches;
    } catch (IOException unavailable) {
      return null;
    }
  }

  private ByteBuffer replacement(Corruption corruption, VerifiedBatches offer) throws IOException {
    int bytes =
        corruption.position() == overwritten
            ? 0
            : Math.min(corruption.sizeBytes(), offer.bytes().remaining());
    ByteBuffer stored = SegmentVerifier.storedBytes(segment, corruption.position(), bytes);
    LeaderEpochHistory epochs = log.reader(index).expected().epochs();
    Origin origin = Origin.READ;
    if (log.isRecordedDamage(index, corruption.position())) {
      origin = isOffline ? Origin.RECOVERY_OFFLINE : Origin.RECOVERY_IN_SERVICE;
    }
    int replaceable =
        RepairRules.replaceableBytes(corruption, stored, offer, epochs::epochAt, origin);
    ByteBuffer batches = offer.bytes().slice().limit(replaceable);
    return batches.limit(originalBytes(batches, stored));
  }

  /**
   * A replica on which a loss was accepted has other batches than were stored here. They change
   * positions and transactions, so only a new copy of the log can take them.
   */
  private static int originalBytes(ByteBuffer batches, ByteBuffer stored) {
    int position = 0;
    while (position < batches.limit()) {
      BatchHeader batch = BatchHeader.read(batches, position);
      if (Fillers.isSubstitute(batch) && batch.crc() != BatchLayout.storedCrc(stored, position)) {
        break;
      }
      position += batch.sizeBytes();
    }
    return position;
  }

  /** Writes on the owner thread, so that no truncation can intervene, and flushes on this one. */
  private RepairOutcome overwrite(int position, ByteBuffer batches)
      throws IOException, InterruptedException {
    if (!write(new LogCommand.Overwrite(log, index, position, batches, seenOverwrites))) {
      return RepairOutcome.POSTPONED;
    }
    seenOverwrites++;
    overwritten = position;
    try {
      segment.channel().force(false);
    } catch (IOException e) {
      // The kernel reports a write-back error only once, and it may concern appended records too.
      fail(
          LogFailedException.of(
              log.directory(), "flushing", ForceFailedException.of(segment.file(), e)),
          () -> true);
      return RepairOutcome.POSTPONED;
    }
    return RepairOutcome.REPAIRED;
  }

  /** Fails the log if the source has a valid copy of everything that the log would lose. */
  private RepairOutcome recopy(Source source, VerifiedBatches offer, Corruption corruption)
      throws InterruptedException {
    // Recovery truncates at the first corruption in the segments that it scans, and a compacted
    // log may have to be copied from its start.
    long scanned = log.segment(Math.min(index, log.indexOf(log.recoveryPoint()))).baseOffset();
    long offset =
        log.isCompacted() || offer.compactedOffset() > 0
            ? 0
            : Math.min(scanned, corruption.firstOffset());
    while (offset < offer.logEndOffset()) {
      VerifiedBatches verified = request(source, offset, false);
      if (verified != null && verified.corrupt()) {
        return RepairOutcome.UNREPAIRABLE;
      }
      if (verified == null || verified.nextOffset() <= offset) {
        return RepairOutcome.POSTPONED;
      }
      offset = verified.nextOffset();
    }
    // The rescan alone rebuilds an index, so no records need to be copied for that.
    long firstLostOffset = corruption.isInIndex() ? Long.MAX_VALUE : corruption.firstOffset();
    LogFailedException loss =
        LogFailedException.lostRecords(log.directory(), corruption.description(), firstLostOffset);
    return fail(loss, () -> sources.list().contains(source))
        ? RepairOutcome.RECOPYING
        : RepairOutcome.POSTPONED;
  }

  /** Returns whether the segment is still part of an open log, and has not been truncated. */
  boolean isCurrent() throws InterruptedException {
    try {
      return owner.execute(new LogCommand.CheckSegment(log, index));
    } catch (IOException unavailable) {
      return false;
    }
  }

  /**
   * Returns false if the segment is no longer current.
   *
   * @throws IOException if the write has failed. The data was corrupt already, so the replica stays
   *     in service.
   */
  private boolean write(LogCommand.OfSegment command) throws IOException, InterruptedException {
    try {
      return owner.execute(command);
    } catch (LogCommand.UnavailableException _) {
      return false;
    }
  }

  /** Takes the log offline if the segment is current, and returns whether that has happened. */
  private boolean fail(LogFailedException failure, BooleanSupplier isJustified)
      throws InterruptedException {
    try {
      return owner.execute(new LogCommand.FailSegment(log, index, failure, isJustified));
    } catch (IOException unavailable) {
      return unavailable.getCause() == failure;
    }
  }
}
