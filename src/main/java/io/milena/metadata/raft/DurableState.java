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
    return new DurableState(HardState.INITIAL, Snapshot.bootstrap(membership), List.of());
  }

  /** Applies one durable change. */
  public void replay(Persist persist) {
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
        throw new IllegalStateException(
            "Cannot append entry " + entry.index() + ": the next index is " + expected);
      }
      entries.add(entry);
    }
  }

  /** Returns a copy that is not affected by later changes to this state. */
  public DurableState copy() {
    return new DurableState(hardState, snapshot, entries);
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
