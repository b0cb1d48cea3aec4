package io.milena.node.launch;

import io.milena.cli.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Configures the log in which a node's JVM records its garbage collections. */
final class GcLog {

  /** The JVM keeps the current file and four older ones, and also rotates at each start. */
  private static final String ROTATION = "filecount=4,filesize=2m";

  private GcLog() {}

  /**
   * Returns the JVM flags that write the log to {@code file}. The JVM does not start if it cannot
   * create the file, so this method then prints a warning and returns no flags.
   */
  static List<String> flags(Path file) {
    String name = file.toString();
    try {
      if (name.contains("%") || name.contains("\"")) {
        throw new IOException("the JVM does not support percent signs or quotes in its path");
      }
      if (Files.exists(file) && !(Files.isRegularFile(file) && Files.isWritable(file))) {
        throw new IOException("it is not a writable file");
      }
      // The JVM creates a new file even if one exists, which can fail on a full disk.
      Path probe = file.resolveSibling("gc.probe");
      Files.delete(Files.write(probe, new byte[0]));
    } catch (IOException e) {
      Progress.report("the node starts without the GC log %s: %s".formatted(file, e));
      return List.of();
    }
    return List.of(
        // Otherwise, the JVM writes during the pause, and a stalled disk would stall every thread.
        "-Xlog:async",
        String.join("", "-Xlog:gc,gc+init,gc+cpu:file=\"", name, "\":time,uptime:", ROTATION));
  }
}
