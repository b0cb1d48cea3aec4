package io.milena.storage.manifest;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The remainder of an operation on a log: either its result, or events that must be stored before
 * it continues.
 *
 * <p>An operation never writes the manifest. It does what needs no record, and returns its events
 * with a continuation. Only the continuation can touch the files that these events release, so
 * "record first, delete afterward" holds by construction. The log's owner stores the events and
 * resumes the operation, and must not start another one in between. A step must never be ignored,
 * which {@code LogStepTest} checks.
 *
 * <p>The combinators call their argument at once if no event is pending. An exception is therefore
 * thrown either by the operation itself, or by one of its continuations; {@link #catching} handles
 * both. An operation must catch every {@link IOException} of its own steps.
 *
 * @param <T> the result of the operation
 */
public sealed interface LogStep<T> {

  /** The operation is complete. */
  final class Done<T> implements LogStep<T> {
    private static final Done<Void> WITHOUT_RESULT = new Done<>(null);

    private final @Nullable T result;

    private Done(@Nullable T result) {
      this.result = result;
    }

    @SuppressWarnings("NullAway") // Only a step of the type Void has no result.
    public T result() {
      return result;
    }
  }

  /** The operation continues with {@code next} once an attempt to store its events has ended. */
  record Persist<T>(ManifestFile file, ManifestWrite write, Continuation<T> next)
      implements LogStep<T> {}

  /** The part of an operation that follows its events. */
  @FunctionalInterface
  interface Continuation<T> {
    /**
     * Continues the operation.
     *
     * @param failure the reason why the events were not stored or synced, or null if they were
     */
    LogStep<T> resume(@Nullable IOException failure);
  }

  /** A part of an operation. */
  @FunctionalInterface
  interface Part<R> {
    R run() throws IOException;
  }

  /** A part of an operation that depends on a result or an exception. */
  @FunctionalInterface
  interface Next<A, R> {
    R apply(A argument) throws IOException;
  }

  /** A part of an operation that has neither events nor a result. */
  @FunctionalInterface
  interface Action {
    void run() throws IOException;
  }

  /** Carries an {@link IOException} through the combinators to the nearest {@link #catching}. */
  final class IoFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    IoFailure(IOException cause) {
      super(cause);
    }

    @Override
    public synchronized IOException getCause() {
      return (IOException) requireNonNull(super.getCause());
    }
  }

  /** Returns a complete operation without a result. */
  static LogStep<Void> done() {
    return Done.WITHOUT_RESULT;
  }

  /** Returns a complete operation. */
  static <T> LogStep<T> of(T result) {
    return new Done<>(result);
  }

  /** Continues with an operation that depends on the result of this one. */
  default <R> LogStep<R> thenCompose(Next<T, LogStep<R>> following) {
    if (this instanceof Persist<T>(var file, var write, var next)) {
      return new Persist<>(file, write, failure -> next.resume(failure).thenCompose(following));
    }
    try {
      return following.apply(((Done<T>) this).result());
    } catch (IOException e) {
      throw new IoFailure(e);
    }
  }

  /** Continues with another operation. */
  default <R> LogStep<R> then(Part<LogStep<R>> following) {
    return thenCompose(_ -> following.run());
  }

  /** Continues with the computation of a result. */
  default <R> LogStep<R> thenReturn(Part<R> result) {
    return thenCompose(_ -> of(result.run()));
  }

  /** Continues with an action that depends on the result of this operation. */
  default LogStep<Void> thenAccept(Consumer<T> action) {
    return thenCompose(result -> {
      action.accept(result);
      return done();
    });
  }

  /** Continues with an action. */
  default LogStep<Void> thenRun(Action action) {
    return thenCompose(_ -> {
      action.run();
      return done();
    });
  }

  /** Like a {@code try} statement with one {@code catch} clause, around all steps of a body. */
  static <T, E extends Exception> LogStep<T> catching(
      Class<E> type, Part<LogStep<T>> body, Next<E, LogStep<T>> handler) {
    LogStep<T> step;
    try {
      step = body.run();
    } catch (IOException | RuntimeException thrown) {
      Throwable failure = thrown instanceof IoFailure ? thrown.getCause() : thrown;
      if (type.isInstance(failure)) {
        return done().then(() -> handler.apply(type.cast(failure)));
      }
      throw thrown instanceof IOException e ? new IoFailure(e) : (RuntimeException) thrown;
    }
    return step instanceof Persist<T>(var file, var write, var next)
        ? new Persist<>(file, write, failure -> catching(type, () -> next.resume(failure), handler))
        : step;
  }

  /** Like a {@code try} statement with a {@code finally} clause, around all steps of a body. */
  static <T> LogStep<T> withFinally(Part<LogStep<T>> body, Runnable last) {
    LogStep<T> step = null;
    try {
      step = body.run();
    } catch (IOException e) {
      throw new IoFailure(e);
    } finally {
      if (!(step instanceof Persist)) {
        last.run();
      }
    }
    return step instanceof Persist<T>(var file, var write, var next)
        ? new Persist<>(file, write, failure -> withFinally(() -> next.resume(failure), last))
        : step;
  }

  /** Like a {@code while} statement. The stack does not grow with the number of rounds. */
  static LogStep<Void> repeat(BooleanSupplier condition, Part<LogStep<Void>> body) {
    while (condition.getAsBoolean()) {
      if (done().then(body) instanceof Persist<Void> pending) {
        return pending.then(() -> repeat(condition, body));
      }
    }
    return done();
  }

  /**
   * Completes the operation on this thread, and returns its result. This is the runner for the logs
   * that no replica is serving: those that are being recovered or copied, and those of offline
   * tools.
   */
  default T run() {
    LogStep<T> step = this;
    while (step instanceof Persist<T>(var file, var write, var next)) {
      IOException failure = null;
      try {
        file.writer().persist(file, write);
      } catch (IOException e) {
        failure = e;
      }
      step = next.resume(failure);
    }
    return ((Done<T>) step).result();
  }
}
