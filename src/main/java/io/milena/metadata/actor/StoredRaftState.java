package io.milena.metadata.actor;

import akka.persistence.typed.SnapshotAdapter;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Snapshot;
import java.util.List;

/**
 * The form of a {@link DurableState} in the snapshot store. It is a copy, because the store writes
 * it on another thread while the original keeps changing.
 */
record StoredRaftState(HardState hardState, Snapshot snapshot, List<Entry> entries) {

  StoredRaftState {
    entries = List.copyOf(entries);
  }

  /** Returns the adapter that converts between this record and {@link DurableState}. */
  static SnapshotAdapter<DurableState> adapter() {
    return new SnapshotAdapter<>() {
      @Override
      public Object toJournal(DurableState state) {
        return new StoredRaftState(state.hardState(), state.snapshot(), state.entries());
      }

      @Override
      public DurableState fromJournal(Object stored) {
        if (!(stored
            instanceof
            StoredRaftState(HardState hardState, Snapshot snapshot, List<Entry> entries))) {
          throw new IllegalStateException(
              "The snapshot store has a "
                  + stored.getClass().getName()
                  + " for "
                  + RaftJournal.PERSISTENCE_ID
                  + ": it belongs to another application");
        }
        return new DurableState(hardState, snapshot, entries);
      }
    };
  }
}
