package io.milena.faults;

import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs each node in its own network namespace, and connects them through {@code bench/router.c},
 * which delays the packets between nodes. Clients reach every node without a delay. The namespaces
 * and the router end with the test's JVM, because they wait for the end of their standard input.
 */
final class ZoneNetwork implements ClusterNetwork {

  private final long pid = ProcessHandle.current().pid();
  private final String devicePrefix = "mlz" + pid + ".";

  /** The router, which is in the clients' namespace, and then a process in each node's. */
  private final List<Process> processes = new ArrayList<>();

  /**
   * Creates the network.
   *
   * @throws IOException if that is not permitted, or if gcc or iproute2 is not installed
   */
  ZoneNetwork(int nodes, Duration roundTrip) throws IOException {
    try {
      NamespaceNetwork.run("gcc", "-O2", "-o", "target/router", "bench/router.c");
      Process router = start("target/router", devicePrefix, Integer.toString(nodes));
      router.outputWriter().append(roundTrip.toNanos() / 1_000 + "\n").flush();
      for (int member = CLIENTS; member <= nodes; member++) {
        if (member != CLIENTS) {
          Process holder = start("unshare", "--net", "sh", "-c", "echo ready; exec cat");
          ip(CLIENTS, "link set " + devicePrefix + member + " netns " + holder.pid());
          ip(member, "link set lo up");
        }
        ip(member, "address add " + address(member) + "/24 dev " + devicePrefix + member);
        ip(member, "link set " + devicePrefix + member + " mtu 9000 up");
      }
    } catch (IOException failure) {
      close();
      throw failure;
    }
  }

  private Process start(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    processes.add(process);
    String line = process.inputReader().readLine();
    if (!"ready".equals(line)) {
      throw new IOException(command[0] + ": " + line);
    }
    return process;
  }

  private String address(int member) {
    return "10.214.%d.%d".formatted(pid % 256, member == CLIENTS ? 254 : member);
  }

  private String enter(int member) {
    return "nsenter --net --target " + processes.get(member).pid();
  }

  private void ip(int member, String arguments) throws IOException {
    NamespaceNetwork.run((enter(member) + " ip " + arguments).split(" "));
  }

  @Override
  public NodeProcess.Location locate(int node) {
    return new NodeProcess.Location(address(node), 9092, List.of(enter(node).split(" ")));
  }

  @Override
  public String whyNoCuts() {
    return "";
  }

  /** The loopback device drops the packets without reporting an error to their sender. */
  @Override
  public void cut(int from, int to) throws IOException {
    ip(from, "route replace " + address(to) + " dev lo");
  }

  @Override
  public void heal() throws IOException {
    for (int member = CLIENTS; member < processes.size(); member++) {
      ip(member, "route flush root " + address(CLIENTS) + "/24 dev lo");
    }
  }

  @Override
  public void close() throws IOException {
    try {
      heal();
    } finally {
      processes.forEach(Process::destroy);
    }
  }
}
