package io.milena.node;

import io.milena.files.AtomicFileWriter;
import io.milena.node.disks.StartingFile;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The files by which a node's process is found in its data directory: {@code milena.pid}, which
 * bin/milena writes before it becomes the node, and {@code milena.ready}, a {@code key=value} a
 * line (pid and addresses), once it serves. Both go with the process.
 */
final class OwnFiles {

  private static final String PID = "milena.pid";
  private static final String READY = "milena.ready";

  private final Path directory;

  /** Whether bin/milena has made the data directory for this start. */
  private final boolean isDirectoryNew;

  private OwnFiles(Path directory, boolean isDirectoryNew) {
    this.directory = directory;
    this.isDirectoryNew = isDirectoryNew;
  }

  /** Of the node with these arguments, which need not make sense otherwise. */
  static OwnFiles of(String[] arguments) {
    String data = "data";
    for (int i = 0; i + 1 < arguments.length; i++) {
      data = arguments[i].equals("--data") ? arguments[i + 1] : data;
    }
    return new OwnFiles(Path.of(data), Boolean.getBoolean("milena.data.new"));
  }

  /** The node serves. */
  void writeReady(Node node) throws IOException {
    StringBuilder text = new StringBuilder();
    text.append("pid=").append(ProcessHandle.current().pid()).append('\n');
    text.append("node.id=").append(node.nodeId()).append('\n');
    text.append("kafka=").append(node.kafkaAddresses().getFirst()).append('\n');
    node.httpAddress().ifPresent(http -> text.append("http=").append(http).append('\n'));
    AtomicFileWriter.writeWithoutSync(directory.resolve(READY), text.toString());
  }

  /** The process ends. Of a directory that was made for it in vain nothing is left. */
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
        Files.deleteIfExists(directory.resolve("logs"));
        Files.deleteIfExists(directory);
      }
    } catch (DirectoryNotEmptyException used) {
      // It has a log, or what the node has written: that stays.
    } catch (IOException ignored) {
      // The files only help scripts that look for this node, and it is on its way out.
    }
  }

  /** Whether the first line names this process: a later one may have begun here already. */
  private boolean isOwn(String name, String prefix) throws IOException {
    Path file = directory.resolve(name);
    if (!Files.isRegularFile(file)) {
      return false;
    }
    String first = Files.readString(file).lines().findFirst().orElse("");
    return first.strip().equals(prefix + ProcessHandle.current().pid());
  }
}
