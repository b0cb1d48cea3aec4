package io.milena.files;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * What an operation on a file lacked. Nothing is broken then: it works again once there is more, or
 * less is asked for.
 */
public enum Shortage {
  /** The device, or the quota of the user, has no space left, or no inode. */
  SPACE(
      "no space is left on the device (or no inode, see 'df -i'): free some, or shorten retention"),

  /** The process has as many files open as it may. */
  FILES(
      "too many files are open: raise the limit of open files (ulimit -n, LimitNOFILE) and restart"
          + " the node"),

  /** All processes of the machine together have. */
  FILES_OF_MACHINE("too many files are open on this machine: raise fs.file-max"),

  /** The kernel has no memory, or the process has as many memory maps as it may. */
  MEMORY(
      "the machine has no memory left for it, or the process too many memory maps: free some, or"
          + " raise vm.max_map_count");

  private final String remedy;

  Shortage(String remedy) {
    this.remedy = remedy;
  }

  /** What is lacking and what to do, for people; follows a colon. */
  public String remedy() {
    return remedy;
  }

  /** What was lacking when this failed; null when something else went wrong. */
  public static @Nullable Shortage of(IOException failure) {
    // The JDK, not the C library, supplies this text when mmap fails with ENOMEM.
    if (String.valueOf(failure.getMessage()).contains("Map failed")) {
      return MEMORY;
    }
    return switch (OsError.of(failure)) {
      case ENOSPC, EDQUOT -> SPACE;
      case EMFILE -> FILES;
      case ENFILE -> FILES_OF_MACHINE;
      case ENOMEM -> MEMORY;
      case null, default -> null;
    };
  }
}
