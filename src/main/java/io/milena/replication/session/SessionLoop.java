package io.milena.replication.session;

import java.util.concurrent.Executor;

/** The thread to which a session is confined. Any thread may pass it a task. */
public interface SessionLoop extends Executor {

  /** Runs a task after a delay in milliseconds. Must be called on the loop. */
  void schedule(long delayMs, Runnable task);
}
