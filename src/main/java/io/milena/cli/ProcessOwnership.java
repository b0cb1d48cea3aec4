package io.milena.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;

/**
 * Checks the ownership of processes and files. Any local user can run a process that imitates a
 * node.
 */
final class ProcessOwnership {

  private ProcessOwnership() {}

  /** Returns the user who is running this command. */
  static UserPrincipal caller() {
    try {
      return of(ProcessHandle.current());
    } catch (IOException unknown) {
      throw new UncheckedIOException(unknown);
    }
  }

  /**
   * Returns whether the user owns the process and all the files. Returns false if any of them is
   * missing.
   */
  static boolean areOwnedBy(UserPrincipal user, ProcessHandle process, Path... files) {
    try {
      boolean isAll = user.equals(of(process));
      for (Path file : files) {
        isAll = isAll && user.equals(Files.getOwner(file));
      }
      return isAll;
    } catch (IOException _) {
      return false;
    }
  }

  private static UserPrincipal of(ProcessHandle process) throws IOException {
    Path files = Path.of("/proc", Long.toString(process.pid()));
    return Files.exists(files)
        ? Files.getOwner(files)
        : files
            .getFileSystem()
            .getUserPrincipalLookupService()
            .lookupPrincipalByName(process.info().user().orElse(""));
  }
}
