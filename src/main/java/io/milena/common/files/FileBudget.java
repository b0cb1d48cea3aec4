package io.milena.common.files;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Divides the file descriptors of the process among their users.
 *
 * <ul>
 *   <li>Some are reserved for work that must never stop: the metadata journal, flushes,
 *       checkpoints, new files, connections to other nodes and class loading.
 *   <li>Connections may use three quarters of the rest.
 *   <li>Logs get what connections do not use, and at least a quarter. That is enough, because they
 *       can close any file that is not currently being read or written.
 * </ul>
 *
 * <p>This class is thread-safe.
 */
public final class FileBudget {

  /**
   * A running node has about 130 files open besides connections and logs, and about 30 threads that
   * each open one file at a time.
   */
  static final int RESERVED = 256;

  private static final FileBudget PROCESS = new FileBudget(FileLimit.ofProcess());

  private final int limit;
  private final int shared;
  private final AtomicInteger connections = new AtomicInteger();

  /**
   * @param limit the maximum number of open file descriptors
   */
  FileBudget(int limit) {
    this.limit = limit;
    this.shared = limit - Math.min(RESERVED, limit / 2);
  }

  /** Returns the budget of this process. */
  public static FileBudget ofProcess() {
    return PROCESS;
  }

  /** Returns the maximum number of open file descriptors ({@code ulimit -n}). */
  public int limit() {
    return limit;
  }

  /**
   * Returns whether the limit is so low that even a lightly loaded node may run out of file
   * descriptors.
   */
  public boolean isTooLow() {
    return limit < 2 * RESERVED;
  }

  /** Returns the maximum number of connections. */
  public int connectionsMax() {
    return shared - shared / 4;
  }

  /** Returns whether the budget allows another connection. */
  public boolean hasCapacityForConnection() {
    return connections.get() < connectionsMax();
  }

  /**
   * Records that connections were opened or closed.
   *
   * @param more the change in the number of open connections; negative if connections were closed
   */
  public void countConnections(int more) {
    connections.addAndGet(more);
  }

  /** Returns how many log files may currently be open. */
  int logFilesMax() {
    return Math.max(shared / 4, shared - connections.get());
  }
}
