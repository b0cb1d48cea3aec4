package io.milena.storage.recovery;

import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent.SwapStarted;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of recovery, as pure functions. {@link LogScan} collects the evidence for them. The
 * table in docs/internals/storage.md is generated from {@link #action}.
 */
public final class RecoveryTable {

  /** The use that recovery can make of a manifest. */
  public enum ManifestStatus {
    /** The manifest decides what the log contains. */
    VALID,
    /** The log has nothing that a manifest had to record durably, so it gets an empty one. */
    NEW,
    /** The manifest is missing, corrupt or outdated. It is rebuilt, and a loss is reported. */
    LOST,
    /** Nothing shows that the records belong to this partition, so they are quarantined. */
    FOREIGN
  }

  /** The classification of a place at which the files disagree with the manifest. */
  public enum Verdict {
    /** The log ends in an incomplete write. */
    TORN,

    /** After a machine crash, the log ends in whole batches that are unrecorded or invalid. */
    UNRECORDED,

    /** Bytes are invalid. */
    CORRUPT,

    /** Records are missing. */
    MISSING,

    /** A file has valid batches other than the listed ones, which therefore count as missing. */
    REPLACED,

    /** The manifest is {@link ManifestStatus#LOST}, so records may be missing anywhere. */
    LOST_MANIFEST,

    /** A file starts within the preceding segment. */
    OVERLAPPING,

    /** No operation in the manifest explains a file that has batches, or the whole directory. */
    UNEXPLAINED,

    /** The manifest shows that a file is no longer needed. */
    OBSOLETE,

    /** A file of an open log is corrupt or has disappeared. */
    LOST_WHILE_OPEN,

    /** A read, a write or a sync has failed, so the state of the files is unknown. */
    IO_ERROR,

    /** A bug or a resource shortage has interrupted an operation. */
    INTERRUPTED
  }

  /** The reaction to a {@link Verdict}. */
  public enum Action {
    /** Removes the end of the log. */
    TRUNCATE,

    /** Like {@link #TRUNCATE}, but quarantines the batches. */
    TRUNCATE_WITH_COPY,

    /** Moves files to a directory in which they wait for the operator. */
    QUARANTINE,

    /** Deletes a file. */
    DELETE,

    /** Takes the replica offline, and replaces the records from another replica. */
    REPAIR,

    /** Reports the loss, and serves what does not depend on it until an operator accepts it. */
    ACCEPT_LOSS,

    /** Opens the log again after a backoff, as after a crash. */
    RESTART,

    /** Keeps the replica offline until its node restarts. */
    STAY_OFFLINE
  }

  /** The content of a log from a disagreement on, in increasing order of value. */
  enum Remainder {
    /** No batch is whole. */
    NOTHING,
    /** Some batches are whole, but each is invalid or disagrees with the manifest. */
    UNRECORDED_BATCHES,
    /** A later batch agrees with the manifest. */
    VALID_BATCHES
  }

  private RecoveryTable() {}

  /**
   * Returns the reaction to a finding.
   *
   * @param hasOthers whether another replica may provide the records. That is not the case for a
   *     replica that has won an election with what it has left.
   */
  public static Action action(Verdict verdict, boolean hasOthers) {
    return switch (verdict) {
      case TORN -> Action.TRUNCATE;
      case UNRECORDED -> Action.TRUNCATE_WITH_COPY;
      case CORRUPT, MISSING, REPLACED, LOST_MANIFEST ->
          hasOthers ? Action.REPAIR : Action.ACCEPT_LOSS;
      case OVERLAPPING, UNEXPLAINED -> Action.QUARANTINE;
      case OBSOLETE -> Action.DELETE;
      case LOST_WHILE_OPEN -> hasOthers ? Action.REPAIR : Action.STAY_OFFLINE;
      case IO_ERROR -> Action.STAY_OFFLINE;
      case INTERRUPTED -> Action.RESTART;
    };
  }

  /** Classifies a failure of an open log, or of an attempt to open it. */
  public static Verdict classify(Throwable cause) {
    if (!(cause instanceof LogFailedException failure)
        || failure.kind() == LogFailedException.Kind.SHORTAGE) {
      return Verdict.INTERRUPTED;
    }
    return failure.isRepairable() ? Verdict.LOST_WHILE_OPEN : Verdict.IO_ERROR;
  }

  /**
   * Classifies a file in the directory of a log.
   *
   * @param segments the base offsets of the log's segments
   * @param swap the swap that a crash has interrupted, or null
   * @return null if the file may belong to the log
   */
  public static @Nullable Verdict classify(
      String name, Set<Long> segments, LogManifest manifest, @Nullable SwapStarted swap) {
    long base = LogFiles.offsetOf(name);
    boolean isOrphan = base >= 0 && !segments.contains(base);
    // Only a corrupt manifest lacks the swap that has already removed the original.
    boolean isUnrecordedOutput =
        name.endsWith(LogFiles.LOG + LogFiles.CLEANED) && base >= manifest.startOffset();
    boolean isRestored = name.endsWith(LogFiles.LOG) && base < manifest.restartOffset();
    if (isOrphan && (isUnrecordedOutput || isRestored)) {
      return Verdict.UNEXPLAINED;
    }
    boolean isSwapped =
        swap != null && base >= swap.compacted().baseOffset() && base < swap.endOffset();
    return LogListing.isLeftover(name)
            || (isOrphan && name.endsWith(LogFiles.LOG))
            || ((isOrphan || isSwapped) && LogFiles.isIndex(name))
        ? Verdict.OBSOLETE
        : null;
  }

  /** Returns whether a manifest is {@link ManifestStatus#VALID}, which no segment can change. */
  public static boolean isValid(
      ManifestFile.@Nullable Content stored, Uuid topicId, int partition, OpenState state) {
    return stored != null
        && stored.manifest().isOf(topicId, partition)
        && stored.number() >= state.manifestNumber()
        && (!stored.hasInvalidEnd() || state.mayHaveLostUnflushed());
  }

  /**
   * Classifies a manifest.
   *
   * @param stored the valid entries of the file, or null if it has none
   * @param isUsed whether the log has ever had records, according to its segment files
   */
  public static ManifestStatus classify(
      ManifestFile.@Nullable Content stored,
      Uuid topicId,
      int partition,
      boolean isUsed,
      OpenState state) {
    if (isValid(stored, topicId, partition, state)) {
      return ManifestStatus.VALID;
    }
    if (stored != null) {
      if (!stored.manifest().isOf(topicId, partition)) {
        return ManifestStatus.FOREIGN;
      }
      return isUsed ? ManifestStatus.LOST : ManifestStatus.NEW;
    }
    if (!isUsed) {
      return ManifestStatus.NEW;
    }
    if (state.manifestNumber() == OpenState.NOT_CHECKPOINTED) {
      return ManifestStatus.FOREIGN;
    }
    boolean wasFlushed = state.manifestNumber() > 0 || state.recoveryPoint() > 0;
    return state.mayHaveLostUnflushed() && !wasFlushed ? ManifestStatus.NEW : ManifestStatus.LOST;
  }

  /**
   * Classifies invalid bytes or missing offsets.
   *
   * @param damage the verdict if no crash explains them
   * @param offset the end of the preceding valid records
   * @param isListed whether the manifest lists anything after these records
   */
  static Verdict classify(
      Verdict damage, long offset, boolean isListed, Remainder remainder, OpenState state) {
    if (isListed || state.cleanShutdown() || offset < state.recoveryPoint()) {
      return damage;
    }
    return switch (remainder) {
      case NOTHING -> Verdict.TORN;
      case UNRECORDED_BATCHES -> state.mayHaveLostUnflushed() ? Verdict.UNRECORDED : damage;
      case VALID_BATCHES -> damage;
    };
  }
}
