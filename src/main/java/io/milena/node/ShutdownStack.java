package io.milena.node;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the components of a node in the reverse order of their start. The same stack serves a clean
 * shutdown, a restart and a failed startup. This class is not thread-safe.
 */
final class ShutdownStack {

  private static final Logger LOG = LoggerFactory.getLogger(ShutdownStack.class);

  /** How long a component may take to stop before the shutdown continues without it. */
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The reason for which a node stops. */
  enum Reason {
    /** An operator has stopped the node. */
    REQUESTED,
    /** The cluster has removed this incarnation, so there is nothing to hand over. */
    REMOVED,
    /** The startup has failed, possibly before the logs were recovered. */
    FAILED_STARTUP
  }

  /** Stops one component. */
  @FunctionalInterface
  interface Step {
    void stop(Reason reason) throws Exception;
  }

  private record Entry(String component, Step step) {}

  private final Deque<Entry> entries = new ArrayDeque<>();

  /** Adds a component that has just been started. Its name is for the log. */
  void push(String component, Step step) {
    entries.push(new Entry(component, step));
    LOG.debug("Started {}", component);
  }

  /** Adds a component that stops in the same way for every reason, and returns it. */
  <T extends AutoCloseable> T add(String component, T closeable) {
    push(component, _ -> closeable.close());
    return closeable;
  }

  /** Reserves the current position for components that start later, but must stop at this point. */
  ShutdownStack reserve() {
    ShutdownStack reserved = new ShutdownStack();
    entries.push(new Entry("a group of components", reserved::stop));
    return reserved;
  }

  /** Stops all components. If one of them fails to stop, the others are stopped nevertheless. */
  void stop(Reason reason) {
    boolean isInterrupted = false;
    for (Entry entry = entries.poll(); entry != null; entry = entries.poll()) {
      // An interrupt cancels a startup. It must not cancel the cleanup too.
      isInterrupted |= Thread.interrupted();
      try {
        entry.step().stop(reason);
      } catch (InterruptedException _) {
        isInterrupted = true;
      } catch (TimeoutException _) {
        LOG.warn(
            "Stopping {} took longer than {} s; continuing the shutdown",
            entry.component(),
            TIMEOUT.toSeconds());
      } catch (Exception | LinkageError failure) {
        LOG.warn("Failed to stop {}; continuing the shutdown", entry.component(), failure);
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits at most {@link #TIMEOUT} for a component that stops asynchronously. */
  static void await(CompletionStage<?> stopped)
      throws ExecutionException, InterruptedException, TimeoutException {
    stopped.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
