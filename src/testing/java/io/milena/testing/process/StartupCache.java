package io.milena.testing.process;

import io.milena.testing.process.NodeProcess.Location;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The AOT cache (JEP 483) of nodes in tests, with which a node starts in about a third of the CPU
 * time. The training is much shorter than that of {@code milena prepare}, because a test waits for
 * it: it records one node of a two-node cluster while the CLI produces and consumes.
 */
public final class StartupCache {
  private static final long STEP_TIMEOUT_MINUTES = 5;

  private static final List<String> SETTINGS =
      List.of(
          "num.partitions=2",
          "default.replication.factor=2",
          "offsets.topic.num.partitions=2",
          "group.initial.rebalance.delay.ms=0");

  /** Cached machine code would tie the cache to this processor, but CI restores it on others. */
  private static final String[] PORTABLE = {
    "-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching"
  };

  private StartupCache() {}

  /**
   * Returns a JVM that uses a cache in the given directory, after training the cache if it is
   * missing. If the training fails, this method prints a warning and returns the JVM unchanged.
   */
  public static NodeJvm addTo(NodeJvm jvm, Path directory) throws InterruptedException {
    try {
      String runtime =
          Directories.key(jvm.javaHome() + Files.readString(jvm.javaHome().resolve("release")));
      Path cache = directory.resolve(runtime + "-" + buildKey(jvm) + ".aot");
      Directories.createOnce(
          cache,
          partial -> {
            System.err.println("milena: training a startup cache, only once, in " + directory);
            deleteEarlierBuilds(directory, runtime);
            train(jvm, partial);
          });
      return jvm.withFlags("-XX:AOTCache=" + cache);
    } catch (IOException | IllegalStateException failure) {
      System.err.println(
          "milena: nodes start more slowly, because the startup cache cannot be trained: "
              + failure);
      return jvm;
    }
  }

  /** The JVM rejects a cache if the size or the modification time of a jar has changed. */
  private static String buildKey(NodeJvm jvm) throws IOException {
    StringBuilder build = new StringBuilder(Files.readString(jvm.config().resolve("jvm.options")));
    for (Path jar : jvm.classPath()) {
      build.append(List.of(jar, Files.size(jar), Files.getLastModifiedTime(jar).toMillis()));
    }
    return Directories.key(build.toString());
  }

  private static void deleteEarlierBuilds(Path directory, String runtime) throws IOException {
    for (Path file : Directories.list(directory)) {
      if (file.getFileName().toString().startsWith(runtime)) {
        Files.delete(file);
      }
    }
  }

  /**
   * The two steps are separate, because the JVM would otherwise start a child without a watchdog.
   */
  private static void train(NodeJvm jvm, Path cache) throws IOException, InterruptedException {
    Path work = Watchdog.createDirectory("training-");
    try {
      NodeJvm training =
          jvm.withFlags(PORTABLE).withFlags("-XX:AOTConfiguration=" + work.resolve("recording"));
      record(training.withFlags("-XX:AOTMode=record"), jvm, work);
      run(training.withFlags("-XX:AOTMode=create", "-XX:AOTCache=" + cache).nodeCommand(), work);
    } finally {
      Directories.delete(work);
    }
  }

  private static void record(NodeJvm recording, NodeJvm jvm, Path work)
      throws IOException, InterruptedException {
    try (NodeProcess recorded = node(recording, work, 1);
        NodeProcess peer = node(jvm, work, 2)) {
      recorded.setting("milena.http=127.0.0.1:0");
      peer.setting("milena.cluster.join=" + recorded.bootstrap());
      NodeProcess.startAll(List.of(recorded, peer));
      List<String> client = jvm.cliCommand();
      client.addAll(List.of("train", "--bootstrap", recorded.bootstrap()));
      run(client, work);
      HttpApi http = HttpApi.unsecured();
      for (String path : List.of("/cluster", "/topics/milena-training/partitions")) {
        http.get("http://" + recorded.http() + path);
      }
      recorded.terminate();
    }
  }

  private static NodeProcess node(NodeJvm jvm, Path work, int id) throws IOException {
    Path data = work.resolve("node-" + id);
    return new NodeProcess(jvm, data, Location.onLoopback(), Path.of(data + ".log"), SETTINGS);
  }

  private static void run(List<String> command, Path work)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile(work, "step", ".log");
    Process process = Watchdog.start(command, output);
    try {
      if (!process.waitFor(STEP_TIMEOUT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
        throw new IOException(
            "a step failed or timed out. Its output:\n" + Files.readString(output));
      }
    } finally {
      NodeProcess.kill(process);
    }
  }
}
