package io.milena.storage;

import io.milena.storage.segment.Segment;

/** The old files of a log that has moved. Any thread may use this class, but only one at a time. */
public final class OldFiles {
  private final LogState old;

  OldFiles(LogState old) {
    this.old = old;
  }

  /** Returns how long readers of older views may still need the files, in milliseconds. */
  public long delayMs() {
    return old.config.fileDeleteDelayMs();
  }

  /** Durably renames the directory to mark it for deletion, so that a crash cannot restore it. */
  public void markForDeletion() {
    LogClosing.rename(old);
    LogClosing.forceParent(old);
    for (Segment segment : old.segments.array()) {
      segment.movedTo(old.directory);
    }
  }

  /** Closes the files and deletes the directory. */
  public void delete() {
    LogClosing.delete(old);
  }
}
