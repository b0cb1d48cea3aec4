package io.milena.node.launch;

import io.milena.cli.DataDirectory;
import io.milena.common.files.LogTail;
import io.milena.node.Banner;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A node that this process has started, and that outlives it.
 *
 * @param logOffset the size of the node's log file before the start, in bytes
 * @param outputOffset the size of its {@link DataDirectory#jvmOutput} before the start, in bytes
 */
record BackgroundNode(DataDirectory data, Process process, long logOffset, long outputOffset) {

  /** Runs its arguments so that they do not receive the terminal's signals. */
  private static final List<String> DETACH =
      List.of("bash", "-c", "exec \"$(command -v setsid || echo nohup)\" \"$@\"", "bash");

  private static final String SETTINGS_LOGGER = "SettingsCheck";
  private static final int LOG_TAIL_LINES = 15;
  private static final int LOG_TAIL_BYTES = 64 * 1024;

  /**
   * Starts a node that writes to its log file. The environment is added to that of this process.
   */
  static BackgroundNode spawn(
      JavaCommands commands,
      DataDirectory data,
      List<String> options,
      Map<String, String> environment)
      throws IOException {
    data.deleteStatusFiles();
    File log = data.log().toFile();
    long logOffset = log.length();
    File output = data.jvmOutput().toFile();
    long outputOffset = output.length();
    List<String> command = new ArrayList<>(DETACH);
    command.addAll(
        commands.withProperty("milena.log=".concat(log.getPath())).node(data.path(), options));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(output));
    builder.environment().putAll(environment);
    Process process = builder.start();
    data.writePid(process.pid());
    return new BackgroundNode(data, process, logOffset, outputOffset);
  }

  /** Returns the node's banner, or empty if the node is not ready. */
  Optional<Banner> banner() {
    return Banner.read(data, process.toHandle());
  }

  /** Returns the last lines that the node has logged since it was started, and then its JVM's. */
  List<String> logTail() throws IOException {
    List<String> lines = new ArrayList<>(linesSince(data.log(), logOffset, LOG_TAIL_LINES));
    lines.addAll(linesSince(data.jvmOutput(), outputOffset, LOG_TAIL_LINES));
    return lines;
  }

  /** Returns the warnings about its settings that the node has logged since it was started. */
  List<String> settingsWarnings() throws IOException {
    List<String> warnings = new ArrayList<>();
    for (String line : linesSince(data.log(), logOffset, Integer.MAX_VALUE)) {
      int logger = line.indexOf(SETTINGS_LOGGER);
      if (logger >= 0 && line.contains("WARN")) {
        warnings.add(line.substring(logger + SETTINGS_LOGGER.length()).replaceFirst("^\\W+", ""));
      }
    }
    return warnings;
  }

  private static List<String> linesSince(Path file, long offset, int linesMax) throws IOException {
    long size = file.toFile().length();
    long writtenBytes = size < offset ? size : size - offset; // a smaller file has been rotated
    byte[] tail = LogTail.lastBytes(file, (int) Math.min(writtenBytes, LOG_TAIL_BYTES));
    List<String> lines = new String(tail, StandardCharsets.UTF_8).lines().toList();
    return lines.subList(Math.max(0, lines.size() - linesMax), lines.size());
  }
}
