package io.milena.common.files;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the file descriptor limit of this process ({@code ulimit -n}). */
final class FileLimit {

  private static final Path LINUX = Path.of("/proc/self/limits");
  private static final String NAME = "Max open files";

  private FileLimit() {}

  /** Returns the limit, or {@link Integer#MAX_VALUE} if it is unlimited or unknown. */
  static int ofProcess() {
    try {
      // Querying the management bean would add much more to the startup time.
      return Files.exists(LINUX) ? parse(Files.readString(LINUX)) : ofBean();
    } catch (IOException unreadable) {
      return ofBean();
    }
  }

  private static int ofBean() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? Math.clamp(unix.getMaxFileDescriptorCount(), 1, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /**
   * Returns the soft limit, which the JVM has raised to the hard limit.
   *
   * @param limits the content of {@code /proc/self/limits}: one line per resource, with its name,
   *     soft limit and hard limit
   */
  static int parse(String limits) {
    for (String line : limits.split("\n", -1)) {
      if (line.startsWith(NAME)) {
        String soft = line.substring(NAME.length()).strip().split("\\s+", 2)[0];
        return soft.equals("unlimited")
            ? Integer.MAX_VALUE
            : (int) Math.min(Long.parseLong(soft), Integer.MAX_VALUE);
      }
    }
    return Integer.MAX_VALUE;
  }
}
