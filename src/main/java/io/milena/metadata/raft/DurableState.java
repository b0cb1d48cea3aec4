package io.milena.metadata.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * The state that a server recovers from disk: the result of replaying every {@link Persist} that it
 * made durable. The actor that persists the Raft log uses it as its event-sourced state. This class
 * is not thread-safe.
 */
public final class DurableState {
  private HardState hardState;
  private Snapshot snapshot;
  private final ArrayList<Entry> entries;
  private Marker marker = Marker.INITIAL;
  private boolean isNew;
  private boolean isRestored;

  /** Creates a state from its stored parts. The entries must follow the snapshot without a gap. */
  public DurableState(HardState hardState, Snapshot snapshot, List<Entry> entries) {
    this.hardState = hardState;
    this.snapshot = snapshot;
    this.entries = new ArrayList<>(entries);
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).index() != snapshot.position().index() + 1 + i) {
        throw new IllegalArgumentException(
            "Entry "
                + entries.get(i).index()
                + " does not follow the one before it or the snapshot at "
                + snapshot.position());
      }
    }
  }

  /**
   * Returns the initial state of a server.
   *
   * @param membership the same membership on all voters of a new quorum, or {@link
   *     Membership#EMPTY} on a node that will be added to a running quorum
   */
  public static DurableState initial(Membership membership) {
    return initial(membership, HardState.NO_HISTORY_ID);
  }

  /** Returns the initial state of a server that bootstraps a quorum with the given history ID. */
  public static DurableState initial(Membership membership, long historyId) {
    var state =
        new DurableState(
            new HardState(0, HardState.NO_NODE, historyId),
            Snapshot.bootstrap(membership),
            List.of());
    state.isNew = true;
    return state;
  }

  /** Thrown if a snapshot and the changes after it belong to different journals. */
  public static final class MismatchException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public MismatchException(String message) {
      super(message);
    }
  }

  /**
   * Applies one durable change.
   *
   * @throws MismatchException if its entries do not follow those of this state
   */
  public void replay(Persist persist) {
    isNew = false;
    persist.marker().ifPresent(newMarker -> marker = newMarker);
    persist.hardState().ifPresent(newHardState -> hardState = newHardState);
    persist.truncateFrom().ifPresent(from -> entries.removeIf(entry -> entry.index() >= from));
    persist
        .snapshot()
        .ifPresent(newSnapshot -> {
          snapshot = newSnapshot;
          long last = newSnapshot.position().index();
          entries.removeIf(entry -> entry.index() <= last);
        });
    for (Entry entry : persist.entries()) {
      long expected = snapshot.position().index() + entries.size() + 1;
      if (entry.index() != expected) {
        throw new MismatchException(
            "Cannot append entry " + entry.index() + ": the next index is " + expected);
      }
      entries.add(entry);
    }
  }

  /**
   * Returns a hash of the hard state and of the positions in the log, which is never 0. Entries
   * with the same position are equal, so their content need not be read.
   */
  public long fingerprint() {
    long hash = mix(mix(hardState.epoch(), hardState.votedFor()), hardState.historyId());
    hash = mix(mix(hash, snapshot.position().index()), snapshot.position().epoch());
    for (Entry entry : entries) {
      hash = mix(hash, entry.epoch());
    }
    return hash | 1;
  }

  private static long mix(long hash, long value) {
    return (hash * 0x9E3779B97F4A7C15L + value) * 0xC2B2AE3D27D4EB4FL;
  }

  /** Returns whether the epochs in the log never decrease, and do not exceed the hard state's. */
  public boolean hasOrderedEpochs() {
    long epoch = snapshot.position().epoch();
    for (Entry entry : entries) {
      if (entry.epoch() < epoch) {
        return false;
      }
      epoch = entry.epoch();
    }
    return epoch <= hardState.epoch();
  }

  /** Returns a copy that is not affected by later changes to this state. */
  public DurableState copy() {
    var copy = new DurableState(hardState, snapshot, entries);
    copy.marker = marker;
    copy.isNew = isNew;
    return copy;
  }

  /** Returns a copy with the stored marker, whose hard state applies if the journal was lost. */
  public DurableState with(Marker stored) {
    var copy = new DurableState(isNew ? stored.hardState() : hardState, snapshot, entries);
    copy.marker = stored;
    return copy;
  }

  /** Returns whether the server has never stored anything, so that it cannot have lost anything. */
  public boolean isNew() {
    return isNew;
  }

  /** Returns this state for a server whose files were restored from a backup or another disk. */
  public DurableState restored() {
    DurableState copy = copy();
    copy.isRestored = true;
    return copy;
  }

  public boolean isRestored() {
    return isRestored;
  }

  public Marker marker() {
    return marker;
  }

  public HardState hardState() {
    return hardState;
  }

  public Snapshot snapshot() {
    return snapshot;
  }

  /** Returns a copy of the entries after the snapshot. */
  public List<Entry> entries() {
    return List.copyOf(entries);
  }
}
