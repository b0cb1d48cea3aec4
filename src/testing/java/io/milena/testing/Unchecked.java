package io.milena.testing;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Keeps checked exceptions out of the public API, whose methods are often used in lambdas. */
final class Unchecked {

  @FunctionalInterface
  interface Action {
    void run() throws IOException, InterruptedException;
  }

  @FunctionalInterface
  interface Query<T> {
    T get() throws IOException, InterruptedException;
  }

  private Unchecked() {}

  static void run(Action action) {
    get(() -> {
      action.run();
      return null;
    });
  }

  static <T> T get(Query<T> query) {
    try {
      return query.get();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure.getMessage(), failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a Milena node", interrupted);
    }
  }
}
