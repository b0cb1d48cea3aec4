package io.milena.storage.journal;

import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the syncs of a log one at a time, and fails all of them once one has failed. The kernel
 * reports a lost write only once, so the next sync would succeed although it proves nothing. This
 * class is thread-safe.
 */
public final class LogSyncs {

  private volatile @Nullable ForceFailedException failure;

  /** Guarded by this. */
  private boolean isReplaced;

  /** Runs an action that syncs files of the log. */
  public synchronized void run(LogFailedException.Write syncs) throws IOException {
    check();
    try {
      syncs.run();
    } catch (ForceFailedException e) {
      failure = e;
      throw e;
    }
  }

  /** Like {@link #run}, but does nothing once another log may have the files. */
  synchronized void runUnlessReplaced(LogFailedException.Write syncs) throws IOException {
    if (!isReplaced) {
      run(syncs);
    }
  }

  /**
   * Waits for a running sync, and prevents further ones by the journal. They could receive the
   * error of a write of the next log with these files, which would then never learn of it.
   */
  synchronized void onReplaced() {
    isReplaced = true;
  }

  /** Throws the failure of an earlier sync, if there was one. Does not block. */
  public void check() throws ForceFailedException {
    ForceFailedException failed = failure;
    if (failed != null) {
      throw failed;
    }
  }

  boolean hasFailed() {
    return failure != null;
  }
}
