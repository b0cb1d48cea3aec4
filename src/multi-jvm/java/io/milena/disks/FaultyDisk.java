package io.milena.disks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Blocks or fails the file operations of a node, through src/multi-jvm/c/faulty_disk.c. */
final class FaultyDisk {

  static final int EIO = 5;
  static final int ENOMEM = 12;
  static final int ENOSPC = 28;

  private static final String OUTPUT = "output.txt";

  enum Operation {
    WRITE,
    READ,
    SENDFILE,
    MAP,
    OPEN,
    FLUSH
  }

  private final Path directory;
  private final Path library;
  private final Path control;
  private final Path hits;

  /** Compiles the library into a directory that also holds the node's files. */
  FaultyDisk(Path directory) throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/gcc")), "needs gcc and libc6-dev");
    this.directory = Files.createDirectories(directory);
    library = directory.resolve("faulty_disk.so");
    control = directory.resolve("fault");
    hits = directory.resolve("hits");
    run(
        "gcc",
        "-shared",
        "-fPIC",
        "-o",
        library.toString(),
        "src/multi-jvm/c/faulty_disk.c",
        "-ldl");
  }

  /** Runs a program, which must succeed. */
  static void run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  /**
   * Starts a node on this disk. It has one network loop, which all connections therefore share.
   *
   * @param environment further variables, as NAME=VALUE
   */
  NodeProcess startNode(List<String> environment, String... settings) throws Exception {
    List<String> entry =
        new ArrayList<>(
            List.of(
                "env",
                "LD_PRELOAD=" + library,
                "FAULTY_DISK=" + control,
                "FAULTY_DISK_HITS=" + hits));
    entry.addAll(environment);
    NodeProcess node =
        NodeProcesses.create(
            directory.resolve("data"),
            new NodeProcess.Location("127.0.0.1", FreePorts.next(), entry),
            directory.resolve(OUTPUT),
            List.of(settings));
    node.setting("milena.network.threads=1");
    node.start();
    return node;
  }

  /** Blocks an operation on all files of a topic until {@link #repair}. */
  void block(Operation operation, String topic) throws IOException {
    fail(operation, topic, 0);
  }

  /** Fails an operation on all files of a topic until {@link #repair}. */
  void fail(Operation operation, String topic, int errno) throws IOException {
    inject(operation, "/" + topic + "-", errno);
  }

  /** Fails the reads of one file as bad sectors do: a new file with the same name works. */
  void failReadsOf(Path file) throws IOException {
    inject(Operation.READ, "#" + Files.getAttribute(file, "unix:ino"), EIO);
  }

  /** Blocks writes to the node's standard output until {@link #repair}. */
  void blockOutput() throws IOException {
    inject(Operation.WRITE, "/" + OUTPUT, 0);
  }

  /** Blocks flushes of transaction indexes until {@link #repair}. */
  void blockTransactionIndexFlushes() throws IOException {
    inject(Operation.FLUSH, ".txnindex", 0);
  }

  private void inject(Operation operation, String pathPart, int errno) throws IOException {
    Files.writeString(hits, "");
    String rule = operation.name().toLowerCase(Locale.ROOT) + " " + errno + " " + pathPart;
    Path written = Files.writeString(directory.resolve("fault.new"), rule);
    Files.move(written, control, StandardCopyOption.ATOMIC_MOVE);
  }

  void repair() throws IOException {
    Files.deleteIfExists(control);
  }

  /** Waits until the fault has affected this many calls, and returns the names of their threads. */
  List<String> awaitHits(int count) throws Exception {
    Await.until(() -> Files.readAllLines(hits).size() >= count, count + " calls reach the fault");
    return Files.readAllLines(hits);
  }
}
