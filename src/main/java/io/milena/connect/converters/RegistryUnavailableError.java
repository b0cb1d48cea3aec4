package io.milena.connect.converters;

/**
 * Signals that the schema registry cannot be used for a reason unrelated to the current record, for
 * example because it is unreachable or rejects the worker's credentials.
 *
 * <p>This is an {@link Error} because, with {@code errors.tolerance=all}, Connect skips the record
 * for every {@link Exception} from a converter. That includes a {@code RetriableException} once
 * {@code errors.retry.timeout} expires or the task is stopped. An error fails the task without
 * committing the record's offset, and the worker restarts the task until it succeeds.
 */
public final class RegistryUnavailableError extends Error {

  RegistryUnavailableError(String message) {
    super(message);
  }
}
