package io.milena.storage.segment;

import java.io.IOException;
import java.util.concurrent.CompletionStage;

/**
 * Thrown if a read needs records from tiered storage that are not on this node yet. The reader must
 * keep its position and try again. It has no stack trace, because it is routine.
 */
public final class RemoteReadException extends IOException {
  private final boolean isPending;
  private final transient CompletionStage<?> retry;

  public RemoteReadException(String message, boolean isPending, CompletionStage<?> retry) {
    super(message);
    this.isPending = isPending;
    this.retry = retry;
  }

  /** Returns true if the download is in progress, and false if it has failed. */
  public boolean isPending() {
    return isPending;
  }

  /**
   * Returns a stage that completes normally when the read is worth repeating. The listeners of the
   * replica are notified at the same time.
   */
  public CompletionStage<?> retry() {
    return retry;
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
