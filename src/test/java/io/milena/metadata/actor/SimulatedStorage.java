package io.milena.metadata.actor;

import io.milena.metadata.journal.DirectJournal;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Persist;
import java.io.IOException;
import java.io.NotSerializableException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Takes the place of {@link RaftJournal} and Akka Persistence in simulations. The files, their
 * formats and all decisions are those of a real node.
 */
public final class SimulatedStorage {
  static final int EVENTS_PER_SNAPSHOT = 12;

  private final RaftSerializer serializer = new RaftSerializer();
  private RaftStorage storage;
  private DirectJournal journal;
  private DurableState state;

  /**
   * Verifies and replays the files in a data directory.
   *
   * @throws RaftStorage.UnrecoverableException if the node cannot start
   */
  public SimulatedStorage(Path root, RaftStorage.Past past) {
    try {
      try {
        start(root, past);
      } catch (DurableState.MismatchException mismatch) {
        storage.onMismatch(mismatch);
        journal.close();
        start(root, past); // A real node needs a restart for this.
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void start(Path root, RaftStorage.Past past) throws IOException {
    state = DurableState.initial(Membership.EMPTY);
    storage = RaftStorage.open(root, past);
    journal = new DirectJournal(root.resolve("metadata"), RaftJournal.PERSISTENCE_ID);
    journal.recover(
        bytes -> state = StoredRaftState.adapter().fromJournal(decode(bytes, RaftSerializer.STATE)),
        bytes -> state.replay((Persist) decode(bytes, RaftSerializer.PERSIST)));
    var _ = startingState();
  }

  /** Returns the state with which the server starts. */
  public DurableState startingState() {
    return storage.startingState(state);
  }

  /** Makes a change durable. */
  public void persist(Persist persist) {
    try {
      if (persist.changesJournal()) {
        journal.append(serializer.toBinary(persist));
        state.replay(persist);
        if (journal.sequenceNumber() % EVENTS_PER_SNAPSHOT == 0) {
          journal.snapshot(serializer.toBinary(StoredRaftState.adapter().toJournal(state)));
        }
      }
      storage.mark(journal.sequenceNumber(), persist.marker().orElseThrow(), state);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Object decode(byte[] bytes, String manifest) {
    try {
      return serializer.fromBinary(bytes, manifest);
    } catch (NotSerializableException e) {
      throw new UncheckedIOException(e);
    }
  }
}
