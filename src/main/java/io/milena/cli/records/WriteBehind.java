package io.milena.cli.records;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Runs one write at a time on another thread, while its owner fetches the next records. */
final class WriteBehind {

  /** A write to the output. */
  interface Write {
    void run() throws IOException;
  }

  private @Nullable CompletableFuture<Void> pending;

  /** Starts a write after the previous one, whose failure it throws instead. */
  void start(Write write) throws IOException {
    await();
    pending =
        CompletableFuture.runAsync(
            () -> {
              try {
                write.run();
              } catch (IOException failure) {
                throw new UncheckedIOException(failure);
              }
            },
            task -> Thread.ofPlatform().name("write-behind").start(task));
  }

  /**
   * Waits for the latest write, and throws its failure.
   *
   * @return whether a write has been started since the last call
   */
  boolean await() throws IOException {
    if (pending == null) {
      return false;
    }
    try {
      pending.join();
      pending = null;
      return true;
    } catch (CompletionException failure) {
      switch (failure.getCause()) {
        case UncheckedIOException unwritten -> throw unwritten.getCause();
        case RuntimeException other -> throw other;
        case null, default -> throw failure;
      }
    }
  }
}
