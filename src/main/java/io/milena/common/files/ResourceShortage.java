package io.milena.common.files;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A resource that a file operation ran out of. A shortage does not indicate a fault: the operation
 * succeeds again once more of the resource is available or demand drops.
 */
public enum ResourceShortage {
  /** The device or the user's disk quota has no space or no inodes left. */
  SPACE(
      "no space is left on the device (or no inode, see 'df -i'): free some, or shorten retention"),

  /** The process has reached its file descriptor limit. */
  FILES(
      "too many files are open: raise the limit of open files (ulimit -n, LimitNOFILE) and restart"
          + " the node"),

  /** The machine has reached its system-wide limit of open files. */
  FILES_OF_MACHINE("too many files are open on this machine: raise fs.file-max"),

  /** The kernel is out of memory, or the process has reached its limit of memory mappings. */
  MEMORY(
      "the machine is out of memory, or the process has too many memory maps: free memory, or raise"
          + " vm.max_map_count");

  private final String remedy;

  ResourceShortage(String remedy) {
    this.remedy = remedy;
  }

  /**
   * Returns a description of the shortage and its remedy, worded to follow a colon in a message.
   */
  public String remedy() {
    return remedy;
  }

  /** Returns the shortage that caused a failure, or null if it had another cause. */
  public static @Nullable ResourceShortage of(IOException failure) {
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
