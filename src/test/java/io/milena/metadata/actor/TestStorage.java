package io.milena.metadata.actor;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Membership;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Creates the storage of members whose journal is a test plugin or has a directory of its own. */
public final class TestStorage {
  private TestStorage() {}

  /** Returns the storage of a new member, with its marker in memory. */
  public static RaftStorage of(Membership initial) {
    try {
      return RaftStorage.open(
          new MemoryDisk().root(), new RaftStorage.Past.None(initial, HardState.NO_HISTORY_ID));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
