package io.milena.storage.journal;

import io.milena.common.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Where a journal does its work. Both executors must add threads while their tasks block.
 *
 * @param groups writes the groups, and runs the actions that wait for them
 * @param background creates files, and syncs segments
 */
public record JournalThreads(Executor groups, Executor background, Clock clock) {

  /** Starts background work, unless the node is stopping. */
  void inBackground(Runnable task) {
    try {
      background.execute(task);
    } catch (RejectedExecutionException stopping) {
      // The journal keeps its entries.
    }
  }
}
