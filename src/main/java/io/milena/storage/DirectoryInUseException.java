package io.milena.storage;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown if a log directory cannot be opened because another process holds its lock. */
public final class DirectoryInUseException extends IOException {

  DirectoryInUseException(Path lockFile) {
    super("another process uses it (" + lockFile + " is locked)");
  }
}
