package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code bin/milena start} with a stub script in place of each node's JVM. The stub writes
 * its arguments to its data directory, reports that it is ready and runs until it is stopped.
 */
@Timeout(180)
@Tag("slow")
@Tag("extended")
class StartScriptTest {

  private static final String NODE =
      """
      #!/usr/bin/env bash
      if [[ $* == *io.milena.node.cli.* || $* == *io.milena.node.launch.* ]]; then
        [[ ! $* =~ -Dmilena.aot=([^ ]*) ]] || echo "${BASH_REMATCH[1]}" > prefix
        exec "$TEST_JAVA" "${@/#*milena-0.jar*/$TEST_CLASS_PATH}"
      fi
      arguments=$*
      [[ $arguments != *AOTCacheOutput* ]] || { touch trained; exit 1; }
      while [[ $1 != --data ]]; do shift; done
      echo "$arguments" > "$2/arguments"
      [[ ! -e $2/rejected ]] || exit 3
      if [[ $arguments == *nowhere:1* ]]; then
        printf 'pid=%s\\nawaits=others\\ndoing=waiting for nowhere:1\\n' "$$" > "$2/milena.starting"
      else
        if [[ $arguments == *slow=* ]]; then
          printf 'pid=%s\\nawaits=itself\\ndoing=waiting for its disk\\n' "$$" > "$2/milena.starting"
          sleep 7
        fi
        mkdir -p "$2/partitions"
        touch "$2/partitions/"{.probe,meta.properties}
        printf 'pid=%s\\nnode.id=7\\nkafka=127.0.0.1:7001\\n' "$$" > "$2/ready.tmp"
        mv "$2/ready.tmp" "$2/milena.ready"
      fi
      trap 'exit 143' TERM
      for ((i = 0; i < 600; i++)); do sleep 0.1; done
      """;

  @TempDir Path directory;
  private Path data;

  @BeforeEach
  void install() throws Exception {
    directory = directory.toRealPath();
    data = directory.resolve("data");
    for (String part : List.of("bin", "config")) {
      Files.createDirectories(directory.resolve(part));
      try (Stream<Path> files = Files.list(Path.of(part))) {
        for (Path file : files.toList()) {
          Files.copy(file, directory.resolve(part).resolve(file.getFileName()));
        }
      }
    }
    Files.createDirectories(directory.resolve("target/lib"));
    Files.createFile(directory.resolve("target/milena-0.jar"));
    Path java = Files.createDirectories(directory.resolve("jdk/bin"));
    Files.writeString(directory.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
    for (String program : List.of("java", "javac")) {
      Files.writeString(java.resolve(program), NODE);
      assertThat(java.resolve(program).toFile().setExecutable(true)).isTrue();
    }
  }

  @AfterEach
  void stopNodes() throws Exception {
    for (ProcessHandle node : running()) {
      node.destroy();
      node.onExit().get(30, TimeUnit.SECONDS);
    }
  }

  /** Returns the live processes whose PID files are in the data directory. */
  private List<ProcessHandle> running() throws IOException {
    List<ProcessHandle> nodes = new ArrayList<>();
    if (Files.exists(data)) {
      try (Stream<Path> files = Files.walk(data)) {
        for (Path file : files.filter(path -> path.endsWith("milena.pid")).toList()) {
          ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
              .filter(ProcessHandle::isAlive)
              .ifPresent(nodes::add);
        }
      }
    }
    return nodes;
  }

  /** Runs a bash command line in which {@code start} starts nodes in the background. */
  private String run(int exitCode, String line) throws Exception {
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(
            "bash",
            "-c",
            "set -o pipefail; start() { bin/milena start --daemon --data data \"$@\"; }; " + line);
    builder
        .environment()
        .putAll(
            Map.of(
                "JAVA_HOME",
                directory.resolve("jdk").toString(),
                "TEST_JAVA",
                Installation.java().toString(),
                "TEST_CLASS_PATH",
                System.getProperty("java.class.path"),
                "MILENA_BUILD",
                "off",
                "MILENA_AOT",
                "on"));
    Process process =
        builder
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    assertThat(process.waitFor(120, TimeUnit.SECONDS)).isTrue();
    String text = Files.readString(output, StandardCharsets.UTF_8);
    assertThat(process.exitValue()).as(text).isEqualTo(exitCode);
    return text;
  }

  private String arguments(int node) throws IOException {
    return Files.readString(data.resolve("node-" + node).resolve("arguments")).strip();
  }

  private String settings(int node) throws IOException {
    return Files.readString(data.resolve("node-" + node).resolve("milena.conf"));
  }

  @Test
  void onlyFirstStartBootstrapsCluster() throws Exception {
    run(0, "start --nodes 3 --kafka 127.0.0.1:7001");
    assertThat(Files.getPosixFilePermissions(data))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    assertThat(arguments(1)).endsWith("--join none");
    assertThat(arguments(2)).endsWith("--join 127.0.0.1:7001,127.0.0.1:7003");
    assertThat(settings(1)).contains("cluster.join = \"127.0.0.1:7002,127.0.0.1:7003\"");
    assertThat(settings(3)).contains("cluster.join = \"127.0.0.1:7001,127.0.0.1:7002\"");

    stopNodes();
    run(0, "rm -r data/node-1; start --nodes 3");
    assertThat(arguments(1)).doesNotContain("--join");
    assertThat(settings(1)).contains("127.0.0.1:7001\"", "\"127.0.0.1:7002,127.0.0.1:7003\"");
  }

  @Test
  void growingSingleNodeClusterAddsJoinListToFirstNode() throws Exception {
    run(0, "start --nodes 1 --kafka 127.0.0.1:7001");
    assertThat(settings(1)).doesNotContain("join");
    run(0, "start --nodes 2");
    assertThat(settings(1)).contains("cluster.join = \"127.0.0.1:7002\"");
    assertThat(settings(2)).contains("127.0.0.1:7002\"", "cluster.join = \"127.0.0.1:7001\"");
  }

  @Test
  void daemonPrintsBannerAndSecondStartIsRejected() throws Exception {
    assertThat(run(0, "start"))
        .contains("Milena node 7 is ready", "consume hello --bootstrap 127.0.0.1:7001");
    assertThat(run(5, "start")).contains("a node is already running");
  }

  @Test
  void foregroundNodeReplacesScript() throws Exception {
    run(
        143,
        """
        bin/milena start --data data -o 'name=two words' &
        until [[ -s data/milena.ready ]]; do kill -0 $! || exit; sleep 0.05; done
        grep -qx pid=$! data/milena.ready && grep -qx $! data/milena.pid || exit 1
        kill $!; wait $!
        """);
    assertThat(data.resolve("arguments")).content().endsWith("-o name=two words\n");
    assertThat(run(2, "bin/milena start --kafka nowhere")).contains("expected HOST:PORT");
  }

  @Test
  void signalStopsForegroundCluster() throws Exception {
    run(
        0,
        """
        bin/milena start --data data --nodes 2 > banner &
        until grep -qs Ctrl-C banner; do kill -0 $! || exit; sleep 0.05; done
        nodes=$(cat data/node-*/milena.pid)
        kill $!; wait $! && ! kill -0 $nodes
        """);
  }

  @Test
  void failedBootstrapStopsAllNodes() throws Exception {
    run(3, "mkdir -p data/node-2; touch data/node-2/rejected; start --nodes 3");
    assertThat(running()).isEmpty();
  }

  @Test
  void rejectedNodeDoesNotStopOtherNodes() throws Exception {
    run(0, "start --nodes 3");
    stopNodes();
    assertThat(
            run(
                3,
                "rm -r data/node-1; mkdir data/node-1; touch data/node-1/rejected; start --nodes"
                    + " 3"))
        .contains("started and have not exited yet: 2 3");
    assertThat(running()).hasSize(2);
    assertThat(data.resolve("node-1/milena.conf")).doesNotExist();
    assertThat(data.resolve("node-2/milena.conf")).exists();
  }

  @Test
  void closedOutputPipeDoesNotStopNodes() throws Exception {
    run(0, "start --nodes 2 | true");
    assertThat(running()).hasSize(2);
  }

  @Test
  void readyTimeoutReportsWhatNodeIsWaitingFor() throws Exception {
    assertThat(run(4, "start --join nowhere:1 --ready-timeout 1"))
        .contains("not ready after 1 s and is still starting", ": waiting for nowhere:1");
  }

  @Test
  void returnsWhileNodeWaitsForOtherNodes() throws Exception {
    assertThat(run(0, "start --join nowhere:1"))
        .contains("waiting for nowhere:1", "will be ready when the other nodes have started");
    assertThat(running()).hasSize(1);
  }

  /** The node takes longer to start than the launcher would wait for other nodes. */
  @Test
  void waitsForSlowNode() throws Exception {
    assertThat(run(0, "start -o slow=1; test -s data/milena.ready"))
        .contains("waiting for its disk")
        .doesNotContain("other nodes");
  }

  @Test
  void smallHeapSetsInitialSizeAndInvalidSizeIsRejected() throws Exception {
    assertThat(run(2, "MILENA_HEAP=lots start")).contains("MILENA_HEAP=lots: expected a size");
    assertThat(run(2, "MILENA_HEAP=512 start")).contains("MILENA_HEAP=512: expected a size");
    run(0, "JAVA_TOOL_OPTIONS=-Xms3g MILENA_HEAP=48m start");
    assertThat(Files.readString(data.resolve("arguments"))).contains("-Xmx48m -Xms48m");
  }

  @Test
  void nodeOfLocalClusterKeepsItsSmallHeapWhenStartedAlone() throws Exception {
    String small = "-Xmx512m -Xms64m -XX:+UseSerialGC";
    run(0, "unset MILENA_HEAP; start --nodes 2");
    assertThat(arguments(1)).contains(small);
    stopNodes();
    run(
        0,
        "unset MILENA_HEAP; rm data/node-2/arguments; bin/milena start --daemon --data"
            + " data/node-2");
    assertThat(arguments(2)).contains(small);
  }

  @Test
  void environmentOverridesHeapAndCollectorOfOptionsFile() throws Exception {
    run(0, "MILENA_HEAP=4g start");
    assertThat(data.resolve("arguments")).content().contains("-Xmx4096m -Xms64m -XX:+UseG1GC");
    stopNodes();
    assertThat(run(0, "echo -XX:+UseSerialGC -Xmx512m >> config/jvm.options; MILENA_HEAP=4g start"))
        .contains("the Serial collector can pause a node with a heap of 4096 MiB");
    stopNodes();
    run(0, "unset MILENA_HEAP; MILENA_OPTS=-XX:+UseG1GC start");
    assertThat(data.resolve("arguments"))
        .content()
        .contains("-Xmx512m -Xms64m -XX:-UseSerialGC -XX:+UseG1GC");
  }

  @Test
  void nodeStartsWithoutGcLogThatCannotBeWritten() throws Exception {
    run(0, "start");
    assertThat(data.resolve("arguments")).content().contains("-Xlog:async", data + "/logs/gc.log");
    stopNodes();
    assertThat(run(0, "mkdir data/logs/gc.log; start")).contains("starts without the GC log");
    assertThat(data.resolve("arguments")).content().doesNotContain("gc.log");
  }

  @Test
  void startDoesNotTrainMissingCache() throws Exception {
    run(0, "start --http 127.0.0.1:7080 --secure");
    assertThat(Files.readString(data.resolve("arguments"))).doesNotContain("AOTCache");
    stopNodes();
    run(0, "rm -r data; start --nodes 2");
    assertThat(arguments(1)).doesNotContain("AOTCache");
    assertThat(directory.resolve("trained")).doesNotExist();
  }

  @Test
  void nodeUsesClosestCacheOfCurrentBuild() throws Exception {
    // The stub records the launcher's cache prefix, which depends on the installed files.
    run(0, "start; mkdir target/aot; touch $(< prefix)-node-0.aot $(< prefix)-node-secure-0.aot");
    stopNodes();
    run(0, "start --secure --http 127.0.0.1:7080");
    assertThat(data.resolve("arguments")).content().contains("-node-secure-0.aot");
    stopNodes();
    run(0, "rm $(< prefix)-node-secure-0.aot; start --secure");
    assertThat(data.resolve("arguments")).content().contains("-node-0.aot");
    stopNodes();
    run(0, "echo rebuilt > target/milena-0.jar; start");
    assertThat(data.resolve("arguments")).content().doesNotContain("AOTCache");
  }

  @Test
  void prepareReportsFailedTraining() throws Exception {
    assertThat(run(1, "bin/milena prepare --secure"))
        .contains("could not train the startup cache for secured nodes", "milena-aot.log");
    assertThat(directory.resolve("trained")).exists();
    assertThat(directory.resolve("target/aot")).isEmptyDirectory();
  }

  @Test
  void reportsLowFileDescriptorLimit() throws Exception {
    assertThat(run(1, "ulimit -n 64; start")).contains("64 files", "ulimit -n", "at least");
    assertThat(data).doesNotExist();
  }

  /**
   * The JVM decodes arguments by the locale. Without one, for example under cron, the key "café"
   * was corrupted.
   */
  @Test
  void argumentsAreUtf8WhereThereIsNoLocale() throws Exception {
    Files.writeString(directory.resolve("jdk/bin/java"), "#!/usr/bin/env bash\necho $LC_ALL\n");
    assertThat(run(0, "unset LC_ALL LC_CTYPE LANG; bin/milena topics list")).isEqualTo("C.UTF-8\n");
    assertThat(run(0, "LC_ALL=C bin/milena topics list")).isEqualTo("C.UTF-8\n");
    assertThat(run(0, "LC_ALL=de_DE.ISO-8859-1 bin/milena topics list 2> /dev/null"))
        .isEqualTo("de_DE.ISO-8859-1\n");
  }
}
