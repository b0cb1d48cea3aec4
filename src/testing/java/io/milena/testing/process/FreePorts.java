package io.milena.testing.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.Map;

/**
 * Allocates ports that stay free while a node restarts: its Kafka port, and its inter-node port,
 * which is 10,000 higher. Both are below the ephemeral port range, so that outgoing connections
 * cannot take them.
 *
 * <p>A TCP port looks free to other test JVMs while its node is down. This JVM therefore reserves
 * it by holding the UDP port with the same number, which the system releases when the JVM exits.
 */
public final class FreePorts {

  private static final int FIRST = 11_000;
  private static final int COUNT = 10_000;
  private static final int TO_CLUSTER_PORT = 10_000;

  /**
   * Depends on the process ID, so that concurrent builds on one machine start at different ports.
   */
  private static int next = (int) (ProcessHandle.current().pid() * 37 % COUNT);

  private static final Map<Integer, DatagramSocket> reservations = new HashMap<>();

  private FreePorts() {}

  /** Returns a free Kafka port on the loopback interface that no test JVM has reserved. */
  public static synchronized int next() throws IOException {
    for (int i = 0; i < COUNT; i++) {
      int port = FIRST + next;
      next = (next + 1) % COUNT;
      try (ServerSocket kafka = new ServerSocket();
          ServerSocket cluster = new ServerSocket()) {
        kafka.bind(new InetSocketAddress("127.0.0.1", port));
        cluster.bind(new InetSocketAddress("127.0.0.1", port + TO_CLUSTER_PORT));
        reservations.put(port, new DatagramSocket(new InetSocketAddress("127.0.0.1", port)));
        return port;
      } catch (IOException taken) {
        // Try the next port.
      }
    }
    throw new IOException("no port is free between " + FIRST + " and " + (FIRST + COUNT));
  }

  /** Ends the reservation of a port that {@link #next} has returned. */
  public static synchronized void release(int port) {
    DatagramSocket reservation = reservations.remove(port);
    if (reservation != null) {
      reservation.close();
    }
  }

  /** Returns the first of {@code count} consecutive ports, each allocated as by {@link #next}. */
  public static synchronized int consecutive(int count) throws IOException {
    int first = next();
    for (int last = first; last < first + count - 1; ) {
      int port = next();
      if (port != last + 1) {
        first = port;
      }
      last = port;
    }
    return first;
  }
}
