package io.milena.storage.manifest;

import static java.util.Objects.requireNonNull;

import io.milena.storage.manifest.ManifestEvent.Compacted;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.DeletionRecorded;
import io.milena.storage.manifest.ManifestEvent.EpochConfirmed;
import io.milena.storage.manifest.ManifestEvent.EpochStarted;
import io.milena.storage.manifest.ManifestEvent.JournalIdChanged;
import io.milena.storage.manifest.ManifestEvent.RestartPrepared;
import io.milena.storage.manifest.ManifestEvent.Restarted;
import io.milena.storage.manifest.ManifestEvent.SegmentFlushed;
import io.milena.storage.manifest.ManifestEvent.SegmentIdentified;
import io.milena.storage.manifest.ManifestEvent.StartAdvanced;
import io.milena.storage.manifest.ManifestEvent.SwapEnded;
import io.milena.storage.manifest.ManifestEvent.SwapStarted;
import io.milena.storage.manifest.ManifestEvent.Truncated;
import io.milena.storage.manifest.ManifestEvent.TruncationStarted;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Everything that is known about a log apart from its records. The state is the result of applying
 * {@link ManifestEvent}s in order, and depends on nothing else. This class is not thread-safe.
 *
 * <p>The manifest <em>lists</em> the first segments of the log, of which the last may have grown
 * since. Bytes are listed only after they have been flushed, and are durably removed from the list
 * before they are deleted. A difference between the list and the files is therefore never the
 * result of a crash.
 */
public final class LogManifest {

  /** The offset of damage that does not exist. */
  public static final long NONE = Long.MAX_VALUE;

  /** The journal ID of a log whose records are not in a journal. */
  public static final long NO_JOURNAL_ID = 0;

  private static final DamageRecorded UNDAMAGED = new DamageRecorded(NONE, NONE);

  private final Uuid topicId;
  private final int partition;
  private final TreeMap<Long, SegmentFlushed> listed = new TreeMap<>();
  private long startOffset;
  private long deletedOffset;
  private long restartOffset;
  private LeaderEpochHistory epochs = LeaderEpochHistory.EMPTY;
  private int confirmedEpoch = -1;
  private CompactionState compaction = CompactionState.NONE;
  private DamageRecorded damage = UNDAMAGED;
  private @Nullable SegmentIdentified identified;
  private @Nullable SwapStarted swap;
  private boolean isRestarting;
  private long journalId = NO_JOURNAL_ID;

  /** Creates the manifest of an empty log that starts at offset 0. */
  public LogManifest(Uuid topicId, int partition) {
    this.topicId = topicId;
    this.partition = partition;
  }

  /** Returns an independent copy, in time proportional to the number of segments. */
  public LogManifest copy() {
    LogManifest copy = new LogManifest(topicId, partition);
    copy.listed.putAll(listed);
    copy.startOffset = startOffset;
    copy.deletedOffset = deletedOffset;
    copy.restartOffset = restartOffset;
    copy.epochs = epochs;
    copy.confirmedEpoch = confirmedEpoch;
    copy.compaction = compaction;
    copy.damage = damage;
    copy.identified = identified;
    copy.swap = swap;
    copy.isRestarting = isRestarting;
    copy.journalId = journalId;
    return copy;
  }

  /** Applies an event. */
  public void apply(ManifestEvent event) {
    switch (event) {
      case EpochStarted(int epoch, long offset) -> epochs = epochs.with(epoch, offset);
      case EpochConfirmed(int epoch) -> confirmedEpoch = epoch;
      case SegmentIdentified active -> identified = active;
      case SegmentFlushed flushed -> listed.put(flushed.summary().baseOffset(), flushed);
      case TruncationStarted truncation -> {
        isRestarting = false;
        journalId = NO_JOURNAL_ID;
        identified = null;
        listed.tailMap(truncation.baseOffset(), false).clear();
        if (listsBytesOf(truncation)) {
          replace(SegmentSummary.empty(truncation.baseOffset()));
        }
      }
      case Truncated(long endOffset) -> {
        identified = null;
        epochs = epochs.truncatedToEnd(endOffset);
      }
      case RestartPrepared() -> {
        isRestarting = true;
        journalId = NO_JOURNAL_ID;
      }
      case Restarted(long offset) -> {
        apply(TruncationStarted.EVERYTHING);
        restartOffset = offset;
        deletedOffset = Math.min(deletedOffset, offset);
        startOffset = offset;
        confirmedEpoch = -1;
        epochs = LeaderEpochHistory.EMPTY;
        compaction = CompactionState.NONE;
        damage = UNDAMAGED;
      }
      case StartAdvanced(long offset) -> {
        startOffset = offset;
        epochs = epochs.truncatedFromStart(offset);
      }
      case DeletionRecorded(long offset) -> {
        deletedOffset = offset;
        if (offset > startOffset) {
          apply(new StartAdvanced(offset));
        }
      }
      case Compacted(CompactionState state) -> compaction = state;
      case SwapStarted started -> swap = started;
      case SwapEnded(boolean isCommitted) -> {
        SwapStarted ended = requireNonNull(swap);
        if (isCommitted) {
          listed.subMap(ended.compacted().baseOffset() + 1, ended.endOffset()).clear();
          replace(ended.compacted());
        }
        swap = null;
      }
      case DamageRecorded recorded -> damage = recorded;
      case JournalIdChanged(long id) -> journalId = id;
    }
    Long first = listed.floorKey(startOffset);
    if (first != null) {
      listed.headMap(first).clear();
    }
  }

  private void replace(SegmentSummary summary) {
    SegmentFlushed old = listed.get(summary.baseOffset());
    long startSnapshot = old == null ? SegmentSummary.UNKNOWN : old.startSnapshot();
    listed.put(
        summary.baseOffset(), new SegmentFlushed(summary, startSnapshot, SegmentSummary.UNKNOWN));
  }

  /** Returns a short sequence of events that turns a new manifest into this one. */
  public List<ManifestEvent> events() {
    List<ManifestEvent> events = new ArrayList<>();
    if (restartOffset > 0) {
      events.add(new Restarted(restartOffset));
    }
    events.add(new StartAdvanced(startOffset));
    if (deletedOffset > 0) {
      events.add(new DeletionRecorded(deletedOffset));
    }
    events.add(new Compacted(compaction));
    if (!damage.equals(UNDAMAGED)) {
      events.add(damage);
    }
    epochs
        .entries()
        .forEach(each -> events.add(new EpochStarted(each.epoch(), each.startOffset())));
    if (confirmedEpoch >= 0) {
      events.add(new EpochConfirmed(confirmedEpoch));
    }
    events.addAll(listed.values());
    if (identified != null) {
      events.add(identified);
    }
    if (swap != null) {
      events.add(swap);
    }
    if (isRestarting) {
      events.add(new RestartPrepared());
    }
    if (journalId != NO_JOURNAL_ID) {
      events.add(new JournalIdChanged(journalId));
    }
    return events;
  }

  /** Returns whether this is the manifest of a partition. */
  public boolean isOf(Uuid otherTopicId, int otherPartition) {
    return topicId.equals(otherTopicId) && partition == otherPartition;
  }

  public Uuid topicId() {
    return topicId;
  }

  public int partition() {
    return partition;
  }

  /** Returns the offset below which the records were deleted on purpose. */
  public long startOffset() {
    return startOffset;
  }

  /** See {@link io.milena.storage.segment.LogView#deletedOffset}. */
  public long deletedOffset() {
    return deletedOffset;
  }

  /** See {@link io.milena.storage.segment.LogView#justifiedStartOffset}. */
  public long justifiedStartOffset() {
    return startOffset > restartOffset ? startOffset : deletedOffset;
  }

  /**
   * Returns the offset at which the log last restarted without segments. No crash leaves a segment
   * below it, so such a file has been restored from elsewhere.
   */
  public long restartOffset() {
    return restartOffset;
  }

  /** Returns the leader epochs of all batches from the start offset on, listed or not. */
  public LeaderEpochHistory epochs() {
    return epochs;
  }

  /** See {@link io.milena.storage.segment.LogView#confirmedEpoch}. */
  public int confirmedEpoch() {
    return confirmedEpoch;
  }

  public CompactionState compaction() {
    return compaction;
  }

  /** Returns the damage that has been neither repaired nor accepted. */
  public DamageRecorded damage() {
    return damage;
  }

  /** Returns the segment that was last appended to, or null after a truncation. */
  public @Nullable SegmentIdentified identified() {
    return identified;
  }

  /** Returns the swap that is in progress, or null if there is none. */
  public @Nullable SwapStarted swap() {
    return swap;
  }

  /** Returns whether the deletion of all segments is in progress. */
  public boolean isRestarting() {
    return isRestarting;
  }

  /**
   * Returns the ID of the log's entries in the journal of its directory, or {@link #NO_JOURNAL_ID}.
   * Every truncation removes it, and thereby invalidates those entries.
   */
  public long journalId() {
    return journalId;
  }

  /** Returns a read-only view of the base offsets of the listed segments. */
  public NavigableSet<Long> baseOffsets() {
    return Collections.unmodifiableNavigableSet(listed.navigableKeySet());
  }

  /** Returns the summary of a segment, or null if it is not listed. */
  public @Nullable SegmentSummary summary(long baseOffset) {
    SegmentFlushed flushed = listed.get(baseOffset);
    return flushed == null ? null : flushed.summary();
  }

  /** Returns whether applying an event would leave the list unchanged. */
  public boolean lists(SegmentFlushed flushed) {
    return flushed.equals(listed.get(flushed.summary().baseOffset()));
  }

  /** Returns whether a truncation removes anything that is listed. */
  public boolean listsBytesOf(TruncationStarted truncation) {
    SegmentSummary summary = summary(truncation.baseOffset());
    return !mayHaveGrown(truncation.baseOffset())
        || (summary != null && summary.sizeBytes() > truncation.position());
  }

  /** Returns the exclusive end of the listed records, or 0 if there are none. */
  public long listedEndOffset() {
    return listed.isEmpty() ? 0 : listed.lastEntry().getValue().summary().nextOffset();
  }

  /** Returns whether a segment may have bytes that are not listed, because no later one is. */
  public boolean mayHaveGrown(long baseOffset) {
    return listed.higherKey(baseOffset) == null;
  }

  /** Returns whether a segment is listed, and a size is possible for its file. */
  public boolean allowsSize(long baseOffset, long sizeBytes) {
    SegmentSummary summary = summary(baseOffset);
    return summary != null
        && (sizeBytes == summary.sizeBytes()
            || (sizeBytes > summary.sizeBytes() && mayHaveGrown(baseOffset)));
  }

  /**
   * Returns whether a gap before a segment is known. Gaps between segments are listed when they
   * arise, so unlisted segments are contiguous even below the compacted offset.
   */
  public boolean allowsGapBefore(long baseOffset) {
    return baseOffset <= startOffset || listed.containsKey(baseOffset);
  }

  /** Returns the checksums of the producer snapshots that match the listed records, by offset. */
  public Map<Long, Integer> snapshots() {
    Map<Long, Integer> checksums = new HashMap<>();
    for (SegmentFlushed flushed : listed.values()) {
      if (flushed.startSnapshot() != SegmentSummary.UNKNOWN) {
        checksums.put(flushed.summary().baseOffset(), (int) flushed.startSnapshot());
      }
      if (flushed.endSnapshot() != SegmentSummary.UNKNOWN) {
        checksums.put(flushed.summary().nextOffset(), (int) flushed.endSnapshot());
      }
    }
    return checksums;
  }
}
