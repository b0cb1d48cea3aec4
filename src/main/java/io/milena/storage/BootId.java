package io.milena.storage;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.util.Optional;

/**
 * Identifies the current boot of the machine, which distinguishes a process crash from a machine
 * crash. The writes of a killed process remain in the page cache and still reach the disk, whereas
 * a machine crash loses them.
 */
final class BootId {

  /**
   * A random ID that the Linux kernel generates at each boot. All containers on a host share it.
   */
  private static final String LINUX = "/proc/sys/kernel/random/boot_id";

  private BootId() {}

  /** Returns the ID of the current boot, or empty if the platform does not provide one. */
  static Optional<String> current(FileSystem machine) {
    try {
      String id = Files.readString(machine.getPath(LINUX)).trim();
      return id.isEmpty() ? Optional.empty() : Optional.of(id);
    } catch (IOException unknown) {
      return Optional.empty();
    }
  }
}
