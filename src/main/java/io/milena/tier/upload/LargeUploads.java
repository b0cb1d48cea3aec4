package io.milena.tier.upload;

import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Keeps large uploads from occupying every core with their checksums and encryption. The limit
 * gives way after a while, because uploads that take so long are waiting for the store. This class
 * is thread-safe.
 */
final class LargeUploads {
  private static final long LARGE_BYTES = 16 << 20;
  private static final long WAIT_SECONDS_MAX = 10;

  private final Semaphore permits =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  /** Runs an upload, which first waits for its turn if it is large. */
  <T> T run(long sizeBytes, StoreFailures.Blocking<T> upload) throws IOException {
    boolean hasPermit = false;
    try {
      hasPermit =
          sizeBytes >= LARGE_BYTES && permits.tryAcquire(WAIT_SECONDS_MAX, TimeUnit.SECONDS);
      return upload.run();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("the upload was interrupted", interrupted);
    } finally {
      if (hasPermit) {
        permits.release();
      }
    }
  }
}
