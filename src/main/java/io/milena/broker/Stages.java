package io.milena.broker;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Utilities for handlers that wait for completion stages. */
public final class Stages {

  /** The error message for a metadata change that timed out. */
  public static final String TIMED_OUT =
      "Timed out waiting for the metadata quorum. The change may still be applied, so check before"
          + " you retry.";

  private Stages() {}

  /**
   * Returns a stage that completes with the given stage's result, or with a fallback value after a
   * timeout. The given stage is not cancelled.
   *
   * @param timeoutMs the timeout in milliseconds, 0 or more
   */
  public static <T> CompletionStage<T> within(
      RequestContext context, long timeoutMs, CompletionStage<T> stage, Supplier<T> onTimeout) {
    CompletableFuture<T> result = new CompletableFuture<>();
    CompletableFuture<T> future = stage.toCompletableFuture();
    if (future.isDone()) {
      return future;
    }
    ConnectionContext.TimerTask timer =
        context.schedule(timeoutMs, () -> result.complete(onTimeout.get()));
    future.whenComplete((value, failure) -> {
      context.execute(timer::cancel);
      if (failure == null) {
        result.complete(value);
      } else {
        result.completeExceptionally(failure);
      }
    });
    return result;
  }

  /** Returns a stage that completes with the results of all stages, in order. */
  public static <T> CompletionStage<List<T>> all(List<CompletableFuture<T>> stages) {
    return CompletableFuture.allOf(stages.toArray(CompletableFuture[]::new))
        .thenApply(_ -> stages.stream().map(CompletableFuture::join).toList());
  }

  /** Returns the error message for the client when a stage has failed. */
  public static String reasonOf(Throwable failure) {
    Errors error = errorOf(failure);
    return error == Errors.REQUEST_TIMED_OUT ? TIMED_OUT : error.message();
  }

  /** Returns the Kafka error that corresponds to a stage's failure. */
  public static Errors errorOf(Throwable failure) {
    return Errors.forException(failure);
  }

  /**
   * Returns the error message for a response, or null if there is no error or the message is empty.
   */
  public static @Nullable String messageOf(Errors error, String message) {
    return error == Errors.NONE || message.isEmpty() ? null : message;
  }
}
