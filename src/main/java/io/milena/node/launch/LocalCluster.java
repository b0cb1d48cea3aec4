package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Progress;
import io.milena.node.Banner;
import io.milena.node.settings.JmxSettings;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Implements {@code milena start --nodes N}: starts the nodes of a {@link ClusterLayout} that are
 * not running and, in the foreground, stops the cluster when this process receives a signal.
 */
final class LocalCluster {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);
  private static final int EXIT_INTERRUPTED = 130;
  private static final int EXIT_TERMINATED = 143;

  private final long startNanos = System.nanoTime();
  private final StartArguments start;
  private final JavaCommands commands;
  private final ClusterLayout layout;
  private final List<Integer> allNumbers;

  // The shutdown hook holds this object's lock until the process ends. The main thread needs the
  // lock to start a node or report an exit, so it does neither after a signal.
  private final Map<Integer, BackgroundNode> started = new TreeMap<>();
  private final Set<Integer> createdSettings = new HashSet<>();
  private Phase phase = Phase.STARTING;

  private enum Phase {
    STARTING,
    SUPERVISING,
    FINISHED
  }

  LocalCluster(StartArguments start, JavaCommands commands) throws IOException {
    this.start = start;
    this.commands = start.isDebug() ? commands.withProperty("milena.debug=true") : commands;
    this.layout = ClusterLayout.open(start);
    this.allNumbers = IntStream.rangeClosed(1, start.nodes()).boxed().toList();
  }

  /** Returns when the cluster is ready or, in the foreground, when its nodes have exited. */
  void start() throws IOException, InterruptedException {
    List<Integer> stopped = new ArrayList<>();
    for (int number : allNumbers) {
      DataDirectory node = DataDirectories.create(layout.node(number).path());
      if (layout.writeSettings(number)) {
        createdSettings.add(number);
      }
      if (node.runningNode().isEmpty()) {
        stopped.add(number);
      }
    }
    if (stopped.isEmpty()) {
      throw new CliException(
          ExitCode.CONFLICT,
          "all %1$d nodes are already running on %2$s: list them with 'bin/milena cluster', or stop them with 'bin/milena stop --data %2$s'"
              .formatted(start.nodes(), layout.root()));
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::onShutdown, "milena-stop"));
    try {
      startNodes(stopped);
    } catch (IOException | RuntimeException e) {
      enter(Phase.FINISHED);
      abandon(layout.isNew());
      throw e;
    }
    enter(start.isDaemon() ? Phase.FINISHED : Phase.SUPERVISING);
    System.out.print(banner());
    if (!start.isDaemon()) {
      supervise();
      enter(Phase.FINISHED);
    }
  }

  private void startNodes(List<Integer> numbers) throws IOException, InterruptedException {
    ReadinessWait wait = new ReadinessWait(start.readyTimeout());
    Map<Boolean, List<Integer>> byTokenNeed =
        numbers.stream().collect(Collectors.partitioningBy(layout::needsToken));
    // The nodes that need a join token start last, because a running node must issue it.
    for (boolean needsToken : List.of(false, true)) {
      List<BackgroundNode> nodes = new ArrayList<>();
      for (int number : byTokenNeed.getOrDefault(needsToken, List.of())) {
        nodes.add(spawn(number, needsToken ? Map.of("MILENA_TOKEN", joinToken()) : Map.of()));
      }
      for (BackgroundNode node : nodes) {
        wait.await(node);
      }
    }
  }

  private synchronized BackgroundNode spawn(int number, Map<String, String> environment)
      throws IOException {
    DataDirectory data = DataDirectories.create(layout.node(number).path());
    Map<String, String> variables = new HashMap<>(environment);
    // Like the other ports, the JMX ports of the nodes are consecutive.
    JmxSettings.portOf(System.getenv())
        .filter(port -> port.matches("[1-9]\\d{0,4}"))
        .ifPresent(port ->
            variables.put("JMX_PORT", Integer.toString(Integer.parseInt(port) + number - 1)));
    BackgroundNode node = BackgroundNode.spawn(commands, data, layout.options(number), variables);
    started.put(number, node);
    return node;
  }

  private synchronized void enter(Phase next) {
    phase = next;
  }

  /** Obtains a join token from any running node. */
  private String joinToken() throws IOException, InterruptedException {
    for (int number : allNumbers) {
      Optional<Banner> node = bannerOf(number);
      if (node.isPresent()) {
        List<String> command =
            new ArrayList<>(
                List.of(commands.installation().home().resolve("bin/milena").toString(), "token"));
        command.addAll(List.of("--bootstrap", node.get().kafkaAddresses().getFirst()));
        command.addAll(List.of("--command-config", node.get().data() + "/client.properties"));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.INHERIT);
        builder.environment().put("MILENA_BUILD", "off");
        Process process = builder.start();
        String token = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != ExitCode.OK) {
          throw new CliException(process.exitValue(), "cannot get a join token for the new nodes");
        }
        return token.strip();
      }
    }
    throw new CliException(
        ExitCode.UNREACHABLE,
        "cannot get a join token for the new nodes because no node of the cluster is running");
  }

  private Optional<Banner> bannerOf(int number) {
    DataDirectory node = layout.node(number);
    return node.runningNode().flatMap(process -> Banner.read(node, process));
  }

  private String banner() {
    List<Banner> nodes = allNumbers.stream().flatMap(number -> bannerOf(number).stream()).toList();
    StringBuilder text = new StringBuilder();
    text.append(
        "Milena cluster of %d nodes is ready after %d ms\n"
            .formatted(start.nodes(), Progress.since(startNanos).toMillis()));
    for (Banner node : nodes) {
      String http = node.advertisedHttp().map(url -> "  HTTP " + url).orElse("");
      String heap = node.heap().map(size -> "  heap " + size).orElse("");
      text.append(
          "  node %d  Kafka %s%s  pid %d%s\n"
              .formatted(node.nodeId(), node.advertisedKafka().getFirst(), http, node.pid(), heap));
    }
    text.append("  data %1$s/node-N, logs %1$s/node-N/logs/milena.log\n".formatted(layout.root()));
    Optional<Banner> first = nodes.stream().findFirst();
    first.ifPresent(node -> text.append(node.clientSettings()));
    text.append(start.isDaemon() ? "Try next:\n" : "Try, in another terminal:\n");
    first.ifPresent(node -> text.append(node.example("bin/milena cluster") + node.examples()));
    text.append(
        "  kill -9 $(cat %1$s/milena.pid); bin/milena start --daemon --data %1$s\n"
            .formatted(layout.node(start.nodes()).path()));
    text.append("Stop it with: ");
    text.append(start.isDaemon() ? "bin/milena stop --data " + layout.root() : "Ctrl-C");
    return text + "\n" + first.map(Banner::console).orElse("");
  }

  /**
   * Waits until the nodes started here have exited. The user may stop and restart them meanwhile.
   */
  private void supervise() throws InterruptedException {
    Map<Integer, BackgroundNode> running = new TreeMap<>(started);
    while (!running.isEmpty()) {
      Thread.sleep(POLL_INTERVAL);
      running.entrySet().removeIf(node -> reportIfExited(node.getKey(), node.getValue()));
    }
  }

  private synchronized boolean reportIfExited(int number, BackgroundNode node) {
    if (node.process().isAlive()) {
      return false;
    }
    int exitCode = node.process().exitValue();
    boolean isClean = exitCode == ExitCode.OK || exitCode == EXIT_TERMINATED;
    Progress.report(
        "node %d has exited%s: restart it with 'bin/milena start --daemon --data %s'"
            .formatted(number, isClean ? "" : " (exit code " + exitCode + ")", node.data().path()));
    return true;
  }

  private synchronized void onShutdown() {
    if (phase == Phase.FINISHED) {
      return;
    }
    int exitCode = EXIT_INTERRUPTED;
    try {
      if (phase == Phase.STARTING) {
        abandon(true);
      } else {
        exitCode = stop(allNumbers) ? ExitCode.OK : ExitCode.UNREACHABLE;
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      Progress.report("cannot stop the nodes: " + e);
      exitCode = ExitCode.FAILURE;
    }
    Runtime.getRuntime().halt(exitCode);
  }

  /** Cleans up after a failed or interrupted start. */
  private synchronized void abandon(boolean stopsNodes) throws IOException, InterruptedException {
    if (stopsNodes) {
      var _ = stop(started.keySet());
    }
    List<String> running = new ArrayList<>();
    for (int number : allNumbers) {
      if (processOf(number).isEmpty()) {
        if (createdSettings.contains(number)) {
          // The next attempt may use different addresses.
          Files.deleteIfExists(layout.settingsFile(number));
        }
      } else if (started.containsKey(number)) {
        running.add(Integer.toString(number));
      }
    }
    if (!running.isEmpty()) {
      Progress.report(
          "these nodes were started and have not exited yet: %s; stop all nodes with 'bin/milena stop --data %s'"
              .formatted(String.join(" ", running), layout.root()));
    }
  }

  /** Stops nodes concurrently, and returns whether they exited in time. */
  private boolean stop(Collection<Integer> numbers) throws InterruptedException {
    long stopNanos = System.nanoTime();
    numbers.forEach(number -> processOf(number).ifPresent(ProcessHandle::destroy));
    while (numbers.stream().anyMatch(number -> processOf(number).isPresent())) {
      if (Progress.since(stopNanos).compareTo(STOP_TIMEOUT) >= 0) {
        Progress.report(
            "some nodes are still stopping: kill them with 'bin/milena stop --data %s --force'"
                .formatted(layout.root()));
        return false;
      }
      Progress.show("stopping", Progress.since(stopNanos));
      Thread.sleep(POLL_INTERVAL);
    }
    Progress.clear();
    numbers.forEach(number -> layout.node(number).deleteStatusFiles());
    return true;
  }

  /** Returns a node's live process. The user may have replaced the one that was started here. */
  private Optional<ProcessHandle> processOf(int number) {
    BackgroundNode node = started.get(number);
    return node != null && node.process().isAlive()
        ? Optional.of(node.process().toHandle())
        : layout.node(number).runningNode();
  }
}
