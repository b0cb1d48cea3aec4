package io.milena.sql.plan;

import io.milena.sql.expression.ErrorListener;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts the errors and the skipped rows of a query's routines. This class is thread-safe. */
public final class RowCounters implements ErrorListener {
  private static final int MESSAGE_LENGTH_MAX = 200;

  private final LongAdder errors = new LongAdder();
  private final LongAdder skipped = new LongAdder();
  private final AtomicReference<@Nullable String> firstError = new AtomicReference<>();

  @Override
  public void onError(Throwable error) {
    errors.increment();
    if (firstError.get() == null) {
      String message = Objects.requireNonNullElse(error.getMessage(), error.toString());
      firstError.compareAndSet(
          null, message.substring(0, Math.min(message.length(), MESSAGE_LENGTH_MAX)));
    }
  }

  /** Counts a row that was dropped because its group is NULL. */
  public void onSkipped() {
    skipped.increment();
  }

  /** Returns the number of errors. */
  public long errors() {
    return errors.sum();
  }

  /** Returns the number of skipped rows. */
  public long skipped() {
    return skipped.sum();
  }

  /** Returns the failure of a query that may not continue after an error, if there was one. */
  public Optional<String> failure() {
    return Optional.ofNullable(firstError.get())
        .map(first ->
            "An expression cannot be evaluated: %s. Use TRY_CAST or CASE to handle such values, or SET 'errors.tolerance' = 'all' to make them NULL."
                .formatted(first));
  }

  /** Returns a description of the errors that have made values NULL, if there were any. */
  public Optional<String> warning() {
    return Optional.ofNullable(firstError.get())
        .map(first ->
            "Errors made %d value%s NULL. The first error is: %s."
                .formatted(errors(), errors() == 1 ? "" : "s", first));
  }
}
