package io.milena.replication.actor.opening;

import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogDirectory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The checkpoint of a log directory at startup, with which the logs that existed then are opened.
 *
 * @param cleanShutdown whether the last run closed every log
 * @param mayHaveLostUnflushed whether the last run may have ended in a machine crash
 * @param logs a thread-safe map, from which the entries of deleted logs are removed. It is cleared
 *     after startup, because any log that is opened later is new.
 */
public record StartCheckpoints(
    boolean cleanShutdown,
    boolean mayHaveLostUnflushed,
    Map<Checkpoint.Key, Checkpoint.Entry> logs) {

  /** The checkpoint of a directory that has failed. */
  public static final StartCheckpoints NONE =
      new StartCheckpoints(false, true, new ConcurrentHashMap<>());

  /** Reads the checkpoint of a directory. Blocks on the disk. */
  public static StartCheckpoints read(LogDirectory directory) {
    var logs = new ConcurrentHashMap<>(directory.readCheckpoint().logs());
    return new StartCheckpoints(
        directory.wasShutDownCleanly(), directory.mayHaveLostRecords(), logs);
  }

  /** Returns whether the checkpoint shows that a replica has had its log in this directory. */
  public boolean lists(ReplicaHandle replica) {
    return logs.getOrDefault(replica.key(), Checkpoint.Entry.NONE).manifestNumber() >= 0;
  }
}
