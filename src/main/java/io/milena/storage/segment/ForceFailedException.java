package io.milena.storage.segment;

import io.milena.common.files.ResourceShortage;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown if an fsync fails. The kernel may have dropped the pages that it could not write, so the
 * readable contents of the file may differ from those on disk, and a successful retry proves
 * nothing.
 */
public final class ForceFailedException extends IOException {

  private static final long serialVersionUID = 1;

  private ForceFailedException(Path file, IOException cause) {
    super("syncing " + file + " to disk failed (" + cause.getMessage() + ")", cause);
  }

  /** Wraps an fsync failure. Returns the cause itself if the file could not even be opened. */
  public static IOException of(Path file, IOException cause) {
    ResourceShortage shortage = ResourceShortage.of(cause);
    return shortage == ResourceShortage.FILES
            || shortage == ResourceShortage.FILES_OF_MACHINE
            || cause instanceof MissingLogFileException
        ? cause
        : new ForceFailedException(file, cause);
  }
}
