package io.milena.replication.actor.replica;

import io.milena.storage.segment.ReadWatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Numbers the operations of a replica that may block on its files, so that a hang is noticed. */
final class RunningOperations {

  /** The numbers of the operations in progress, or 0. Only the actor writes these three fields. */
  private volatile int runningCommand;

  private volatile int runningFlush;
  private int operations;

  /**
   * Identifies one of the running reads, or is 0. Watching one at a time is enough, because a read
   * that hangs keeps the place.
   */
  private final AtomicInteger runningRead = new AtomicInteger();

  /** Only makes the tokens of consecutive reads differ, so a lost update does no harm. */
  private int reads;

  /** Marks the start or the end of a command. */
  void markCommand(boolean isRunning) {
    runningCommand = isRunning ? nextOperation() : 0;
  }

  /** Marks the start or the end of a flush for which acknowledgements wait. */
  void markFlush(boolean isRunning) {
    runningFlush = isRunning ? nextOperation() : 0;
  }

  private int nextOperation() {
    operations = operations % Integer.MAX_VALUE + 1;
    return operations;
  }

  /** See {@link ReadWatch#beginRead}. Any thread may call this. */
  int beginRead() {
    int token = reads % Integer.MAX_VALUE + 1;
    reads = token;
    return runningRead.compareAndSet(0, token) ? token : 0;
  }

  void endRead(int token) {
    if (token != 0) {
      runningRead.set(0);
    }
  }

  /** Returns the operations in progress, or null if there are none. Any thread may call this. */
  ReplicaHandle.@Nullable Pending pending() {
    int command = runningCommand;
    int flush = runningFlush;
    int read = runningRead.get();
    return command == 0 && flush == 0 && read == 0
        ? null
        : new ReplicaHandle.Pending(command, flush, read);
  }
}
