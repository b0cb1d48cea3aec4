package io.milena.faults;

import io.milena.testing.process.NodeProcess.Location;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Runs each node in its own network namespace, attached to a bridge in the clients' namespace. All
 * neighbor entries are permanent. A network partition replaces one with an unused address, so that
 * packets in one direction are dropped without a reset or an error, as on a broken link. Only
 * iproute2 is required.
 */
public final class NamespaceNetwork implements ClusterNetwork {

  private static final int KAFKA_PORT = 9092;
  private static final String UNUSED_MAC = "02:00:00:00:00:ff";
  private static final String PREFIX = "mln";

  private final int nodes;
  private final String name;
  private final String subnet;
  private final Thread cleanUp = new Thread(this::remove);

  private NamespaceNetwork(int nodes) {
    this.nodes = nodes;
    long pid = ProcessHandle.current().pid();
    name = PREFIX + pid;
    subnet = "10.213." + pid % 256 + ".";
  }

  /**
   * Creates the network.
   *
   * @throws IOException if that is not permitted or {@code ip} is not installed
   */
  public static NamespaceNetwork create(int nodes) throws IOException {
    removeLeftOvers();
    NamespaceNetwork network = new NamespaceNetwork(nodes);
    try {
      network.make();
    } catch (IOException failure) {
      network.remove();
      throw failure;
    }
    return network;
  }

  /** Removes the leftovers of killed test runs, whose names contain the PID of the run. */
  private static void removeLeftOvers() throws IOException {
    Path all = Path.of("/run/netns");
    if (!Files.isDirectory(all)) {
      return;
    }
    try (var namespaces = Files.list(all)) {
      for (Path namespace : namespaces.toList()) {
        String[] parts = namespace.getFileName().toString().split("-", -1);
        if (parts.length == 2
            && parts[0].matches(PREFIX + "\\d+")
            && ProcessHandle.of(Long.parseLong(parts[0].substring(PREFIX.length()))).isEmpty()) {
          tryRun("ip", "netns", "del", namespace.getFileName().toString());
          tryRun("ip", "link", "del", parts[0]);
        }
      }
    }
  }

  private void make() throws IOException {
    Runtime.getRuntime().addShutdownHook(cleanUp);
    run("ip", "link", "add", name, "address", mac(CLIENTS), "type", "bridge");
    run("ip", "addr", "add", ip(CLIENTS) + "/24", "dev", name);
    run("ip", "link", "set", name, "up");
    for (int node = 1; node <= nodes; node++) {
      String namespace = namespace(node);
      String outside = name + "." + node;
      run("ip", "netns", "add", namespace);
      run(
          "ip", "link", "add", outside, "type", "veth", "peer", "name", "eth0", "address",
          mac(node), "netns", namespace);
      run("ip", "link", "set", outside, "master", name, "up");
      run("ip", "-n", namespace, "addr", "add", ip(node) + "/24", "dev", "eth0");
      run("ip", "-n", namespace, "link", "set", "lo", "up");
      run("ip", "-n", namespace, "link", "set", "eth0", "up");
    }
    heal();
  }

  private String namespace(int node) {
    return name + "-" + node;
  }

  /** Returns the IP address of a node or of the clients. */
  public String ip(int member) {
    return subnet + (member == CLIENTS ? 254 : member);
  }

  private static String mac(int member) {
    return "02:00:00:00:00:%02x".formatted(member + 1);
  }

  @Override
  public Location locate(int node) {
    return new Location(ip(node), KAFKA_PORT, List.of("ip", "netns", "exec", namespace(node)));
  }

  @Override
  public String whyNoCuts() {
    return "";
  }

  @Override
  public void cut(int from, int to) throws IOException {
    setNeighbour(from, to, UNUSED_MAC);
  }

  @Override
  public void heal() throws IOException {
    for (int from = CLIENTS; from <= nodes; from++) {
      for (int to = CLIENTS; to <= nodes; to++) {
        if (from != to) {
          setNeighbour(from, to, mac(to));
        }
      }
    }
  }

  /**
   * Returns the local ports of a node's connections to a port that have sent nothing for a time.
   */
  List<Integer> idleConnections(int node, int toPort, Duration idle) throws IOException {
    String sockets = runIn(node, "ss -HOtni state established dport = :" + toPort);
    return Pattern.compile(":(\\d+) .* lastsnd:(\\d+)")
        .matcher(sockets)
        .results()
        .filter(socket -> Long.parseLong(socket.group(2)) >= idle.toMillis())
        .map(socket -> Integer.parseInt(socket.group(1)))
        .toList();
  }

  /** Silently drops one connection permanently, like a firewall that has forgotten it. */
  void dropConnection(int node, int localPort) throws IOException {
    drop(node, "ipproto tcp sport " + localPort);
  }

  /** Silently drops the packets from one node to the Kafka port of another. */
  void dropKafkaPort(int from, int to) throws IOException {
    drop(from, "to %s ipproto tcp dport %d".formatted(ip(to), KAFKA_PORT));
  }

  /** Silently drops the packets from one node to the cluster port of another, secured or not. */
  void dropClusterPort(int from, int to) throws IOException {
    drop(from, "to %s ipproto tcp dport 19092-19093".formatted(ip(to)));
  }

  /** Undoes {@link #dropKafkaPort} and {@link #dropClusterPort}. */
  void restorePorts() {
    for (int node = 1; node <= nodes; node++) {
      tryRun("ip", "-n", namespace(node), "rule", "flush", "table", "100");
    }
  }

  private void drop(int node, String selector) throws IOException {
    String nowhere = subnet + 253;
    runIn(
        node,
        "ip neigh replace %s lladdr %s dev eth0 nud permanent".formatted(nowhere, UNUSED_MAC));
    runIn(node, "ip route replace default via %s table 100".formatted(nowhere));
    runIn(node, "ip rule add %s table 100".formatted(selector));
  }

  /** Limits the bandwidth toward a node, and drops the packets that would wait for over 200 ms. */
  void limitRateTo(int node, String rate) throws IOException {
    run(
        "tc qdisc add dev %s.%d root tbf rate %s burst 4k latency 200ms"
            .formatted(name, node, rate)
            .split(" "));
  }

  /** Runs a command, whose arguments contain no spaces, in a node's namespace. */
  private String runIn(int node, String command) throws IOException {
    return run(("ip netns exec " + namespace(node) + " " + command).split(" "));
  }

  private void setNeighbour(int of, int member, String mac) throws IOException {
    List<String> command = new ArrayList<>(List.of("ip"));
    if (of != CLIENTS) {
      command.addAll(List.of("-n", namespace(of)));
    }
    command.addAll(List.of("neigh", "replace", ip(member), "lladdr", mac, "dev"));
    command.add(of == CLIENTS ? name : "eth0");
    command.addAll(List.of("nud", "permanent"));
    run(command.toArray(String[]::new));
  }

  static String run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    try {
      if (process.waitFor() != 0) {
        throw new IOException(String.join(" ", command) + ": " + output);
      }
      return output;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException(interrupted);
    }
  }

  private static void tryRun(String... command) {
    try {
      run(command);
    } catch (IOException notThere) {
      // Ignore failures during cleanup.
    }
  }

  private void remove() {
    for (int node = 1; node <= nodes; node++) {
      tryRun("ip", "link", "del", name + "." + node);
      tryRun("ip", "netns", "del", namespace(node));
    }
    tryRun("ip", "link", "del", name);
  }

  @Override
  public void close() {
    remove();
    Runtime.getRuntime().removeShutdownHook(cleanUp);
  }
}
