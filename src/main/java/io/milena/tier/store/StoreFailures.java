package io.milena.tier.store;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.apache.kafka.common.protocol.Errors;

/** Carries the failures of blocking calls through futures, and describes them for operators. */
public final class StoreFailures {
  private StoreFailures() {}

  /** A computation that blocks on a store or a disk. */
  @FunctionalInterface
  public interface Blocking<T> {
    T run() throws IOException;
  }

  /** Runs a computation on an executor. The future fails with its exception. */
  public static <T> CompletableFuture<T> async(Executor executor, Blocking<T> computation) {
    CompletableFuture<T> result = new CompletableFuture<>();
    executor.execute(() -> {
      try {
        result.complete(computation.run());
      } catch (IOException | RuntimeException failure) {
        result.completeExceptionally(failure);
      }
    });
    return result;
  }

  /** Runs a computation on an executor, and waits for it without reacting to interrupts. */
  static <T> T runOn(Executor executor, Blocking<T> computation) throws IOException {
    try {
      return CompletableFuture.supplyAsync(
              () -> {
                try {
                  return computation.run();
                } catch (IOException failure) {
                  throw new CompletionException(failure);
                }
              },
              executor)
          .join();
    } catch (CompletionException wrapped) {
      if (wrapped.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw wrapped;
    }
  }

  /** Returns the cause of a failure as a clause. */
  public static String describe(Throwable failure) {
    return switch (Errors.maybeUnwrapException(failure)) {
      case NoSuchFileException missing -> missing.getFile() + " does not exist";
      case FileSystemException other -> other.toString();
      case Throwable other -> Objects.requireNonNullElse(other.getMessage(), other.toString());
    };
  }
}
