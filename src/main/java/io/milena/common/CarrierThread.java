package io.milena.common;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A thread that runs the mailboxes of the actors to which it sends messages. Passing work to
 * another thread accounts for most of the cost of an actor (10 to 14 of 25 CPU seconds per million
 * small requests; see docs/internals/network.md).
 */
public class CarrierThread extends Thread {

  private boolean isCarrying;

  public CarrierThread(Runnable task, String name) {
    this(task, name, 0);
  }

  /**
   * @param stackBytes the maximum size of its stack; 0 for the default
   */
  public CarrierThread(Runnable task, String name, long stackBytes) {
    super(null, task, name, stackBytes, false);
  }

  /**
   * Returns a factory of numbered daemon threads, which run the replica actors that they notify,
   * for example of a flush. This saves a thread handoff.
   */
  public static ThreadFactory factory(String name) {
    AtomicInteger number = new AtomicInteger();
    return task -> {
      CarrierThread thread = new CarrierThread(task, name + "-" + number.getAndIncrement());
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Returns whether this thread is an event loop, whose {@link #carry} only queues a task. */
  public boolean isLoop() {
    return false;
  }

  /**
   * Runs a task that may block on a disk. Only this thread may call this method. An event loop
   * overrides it to run the task after its current step (see {@link LoopThreads}).
   *
   * @return false if the caller must run the task on another thread. That is the case within a
   *     carried task: an actor must not run inside another, and it must not wait for one that may
   *     block.
   */
  public boolean carry(Runnable task) {
    if (isCarrying) {
      return false;
    }
    isCarrying = true;
    try {
      task.run();
    } finally {
      isCarrying = false;
    }
    return true;
  }
}
