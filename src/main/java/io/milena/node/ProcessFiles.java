package io.milena.node;

import io.milena.cli.DataDirectory;
import io.milena.common.files.AtomicFileWriter;
import io.milena.node.disks.StartingFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files in the data directory through which scripts find a node's process. {@code milena start}
 * writes {@code milena.pid} before it executes the JVM. The node writes {@code milena.ready}, with
 * its PID and addresses as {@code key=value} lines, when it is ready. Both are deleted when the
 * process exits.
 */
final class ProcessFiles {

  private static final String PID = "milena.pid";
  private static final String READY = "milena.ready";

  private final Path directory;

  /** Whether {@code milena start} created the data directory for this start. */
  private final boolean isDirectoryNew;

  private ProcessFiles(Path directory, boolean isDirectoryNew) {
    this.directory = directory;
    this.isDirectoryNew = isDirectoryNew;
  }

  /** Returns the files for the given command line, which need not be valid otherwise. */
  static ProcessFiles of(String[] arguments) {
    String data = "data";
    for (int i = 0; i + 1 < arguments.length; i++) {
      data = arguments[i].equals("--data") ? arguments[i + 1] : data;
    }
    return new ProcessFiles(Path.of(data), Boolean.getBoolean("milena.data.new"));
  }

  /**
   * Writes or updates {@code milena.ready}. An error replaces the address of a failed HTTP server.
   */
  synchronized void writeReady(Node node, Banner banner) throws IOException {
    StringBuilder text = new StringBuilder();
    text.append("pid=").append(ProcessHandle.current().pid()).append('\n');
    text.append("node.id=").append(node.nodeId()).append('\n');
    text.append("kafka=").append(node.kafkaAddresses().getFirst()).append('\n');
    node.httpFailure()
        .map(message -> "error=" + message)
        .or(() -> node.httpAddress().map(address -> "http=" + address))
        .ifPresent(entry -> text.append(entry).append('\n'));
    text.append(banner.entries());
    AtomicFileWriter.writeWithoutSync(directory.resolve(READY), text.toString());
  }

  /**
   * Deletes the files when the process exits, and also the data directory if it was created for
   * this start and is still empty.
   */
  void remove() {
    try {
      if (isOwn(READY, "pid=")) {
        Files.deleteIfExists(directory.resolve(READY));
      }
      if (isOwn(StartingFile.NAME, "pid=")) {
        new StartingFile(directory).end();
      }
      if (isOwn(PID, "")) {
        Files.deleteIfExists(directory.resolve(PID));
      }
      if (isDirectoryNew) {
        removeUnusedDirectory();
      }
    } catch (IOException | UncheckedIOException ignored) {
      // The files only help scripts find this node, which is exiting anyway.
    }
  }

  /** Retains a directory with data or the node's log. The JVM's GC log alone has no value. */
  private void removeUnusedDirectory() throws IOException {
    Path gcLog = new DataDirectory(directory).gcLog();
    List<Path> unused =
        List.of(gcLog, gcLog.resolveSibling(""), directory.toAbsolutePath().normalize());
    try (Stream<Path> files = Files.walk(unused.getLast())) {
      if (!files.allMatch(unused::contains)) {
        return;
      }
    }
    for (Path file : unused) {
      Files.deleteIfExists(file);
    }
  }

  /**
   * Returns whether the first line of a file names this process. A newer process may already have
   * started in this directory.
   */
  private boolean isOwn(String name, String prefix) throws IOException {
    Path file = directory.resolve(name);
    if (!Files.isRegularFile(file)) {
      return false;
    }
    String first = Files.readString(file).lines().findFirst().orElse("");
    return first.strip().equals(prefix + ProcessHandle.current().pid());
  }
}
