package io.milena.sql.plan;

import io.milena.sql.expression.ErrorListener;
import java.io.Serializable;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Counts the errors and the skipped rows of a query's routines. This class is thread-safe. */
public final class RowCounters implements ErrorListener {
  private static final int MESSAGE_LENGTH_MAX = 200;

  /** Finds the counters of a job in the process that runs its task. */
  @FunctionalInterface
  public interface Locator extends Supplier<RowCounters>, Serializable {}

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

  /** Returns the number of values that an error has made NULL. */
  public long errors() {
    return errors.sum();
  }

  /** Returns the number of skipped rows. */
  public long skipped() {
    return skipped.sum();
  }

  /** Returns a description of the errors for the query's user, if there were any. */
  public Optional<String> warning() {
    return Optional.ofNullable(firstError.get())
        .map(first ->
            "Errors made %d value%s NULL. The first error is: %s."
                .formatted(errors(), errors() == 1 ? "" : "s", first));
  }
}
