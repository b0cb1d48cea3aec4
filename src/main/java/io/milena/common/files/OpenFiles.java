package io.milena.common.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayDeque;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the number of open log files. Opening a file beyond the limit closes the least recently
 * used ones, and {@link #closeIdle} closes all idle files. This class is thread-safe.
 */
public final class OpenFiles {

  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);

  /**
   * The number of extra files to close when the limit is exceeded, so that the next files can be
   * opened without evicting others.
   */
  private static final int EVICTION_BATCH = 16;

  private static final OpenFiles PROCESS = new OpenFiles(FileBudget.ofProcess()::logFilesMax);

  private final IntSupplier max;

  /**
   * The open files in the order of the CLOCK algorithm: a file that was used since it was last
   * visited stays open and moves to the end. Guarded by this.
   */
  private final ArrayDeque<ReopenableFileChannel> open = new ArrayDeque<>();

  /**
   * @param max supplies the maximum number of open files, which is exceeded only if more are in use
   *     at once
   */
  OpenFiles(IntSupplier max) {
    this.max = max;
  }

  /** Returns the instance of this process, which is bounded by {@link FileBudget#ofProcess}. */
  public static OpenFiles ofProcess() {
    return PROCESS;
  }

  /** Returns a channel that opens its file on first use. */
  public ReopenableFileChannel file(ReopenableFileChannel.Source source) {
    return new ReopenableFileChannel(this, source);
  }

  /** Returns the number of open files. */
  public synchronized int count() {
    return open.size();
  }

  /**
   * Closes the files that have not been used again since they were opened or since the last call.
   */
  public void closeIdle() {
    releaseFiles(Integer.MAX_VALUE, count(), false);
  }

  /**
   * Opens a file and registers a call on it (see {@link ReopenableFileChannel}). The caller must
   * not hold the lock of any file.
   */
  FileChannel open(ReopenableFileChannel file) throws IOException {
    int tooMany = count() + 1 - max.getAsInt();
    if (tooMany > 0) {
      evict(tooMany + EVICTION_BATCH);
    }
    while (true) {
      try {
        return file.openAndEnter();
      } catch (IOException failure) {
        if (!evictAfter(failure)) {
          throw failure;
        }
      }
    }
  }

  /**
   * Closes some log files if an operation failed because too many files are open. Other parts of
   * the process may have exceeded their share.
   *
   * @return whether the operation is worth retrying
   */
  public boolean evictAfter(IOException failure) {
    return ResourceShortage.of(failure) == ResourceShortage.FILES && evict(EVICTION_BATCH) > 0;
  }

  synchronized void opened(ReopenableFileChannel file) {
    open.add(file);
  }

  /** Closes files, preferring those that were not used recently, and returns how many it closed. */
  private int evict(int wanted) {
    int resting = releaseFiles(wanted, 2 * count(), false);
    return resting == 0 ? releaseFiles(wanted, count(), true) : resting;
  }

  /**
   * @param wanted the maximum number of files to close
   * @param checks the maximum number of files to examine
   */
  private int releaseFiles(int wanted, int checks, boolean evenFresh) {
    int resting = 0;
    for (int i = 0; i < checks && resting < wanted; i++) {
      ReopenableFileChannel next = next();
      if (next == null) {
        break;
      }
      if (tryRelease(next, evenFresh)) {
        resting++;
      } else {
        opened(next);
      }
    }
    return resting;
  }

  private synchronized @Nullable ReopenableFileChannel next() {
    return open.poll();
  }

  private static boolean tryRelease(ReopenableFileChannel file, boolean evenFresh) {
    try {
      return file.releaseDescriptor(evenFresh);
    } catch (IOException failure) {
      // The descriptor is released regardless. A write-back error is reported by the next flush.
      LOG.warn("Failed to close a log file: {}", failure.toString());
      return true;
    }
  }
}
