package io.milena.cli.service;

import io.milena.cli.CliException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs a command in the foreground in place of {@code bin/milena}. Java cannot replace its own
 * process, so it passes the command line to the script, which executes it after this JVM has
 * exited. The command therefore keeps the script's process ID and receives its signals directly.
 */
public final class ProcessReplacement {

  private ProcessReplacement() {}

  /**
   * Returns the process ID that the command will have.
   *
   * @throws CliException if no script is waiting for a command
   */
  public static long pid() {
    Long pid = Long.getLong("milena.exec.pid");
    if (pid == null) {
      throw CliException.usage("only bin/milena can run a process in the foreground: add --daemon");
    }
    return pid;
  }

  /**
   * Passes the command line to the script. The caller must then exit with code 0.
   *
   * @throws CliException if no script is waiting for a command
   */
  public static void execute(List<String> command) throws IOException {
    var _ = pid();
    Files.writeString(Path.of("/dev/fd/3"), String.join("\0", command).concat("\0"));
  }
}
