package io.milena.cluster.fencing;

import io.milena.files.OsError;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects immediately when the process of another node exits. It holds an idle connection to the
 * Kafka listener of every other live node. If that connection breaks and a new one is refused, the
 * process has certainly exited. Other connection failures prove nothing, and are left to the quorum
 * leader's heartbeat timeout.
 *
 * <p>Each monitored node has one virtual thread, which blocks in a socket read.
 */
public final class PeerCrashDetector implements MetadataListener, AutoCloseable {

  private static final int CONNECT_TIMEOUT_MS = 1_000;

  /**
   * The number of fast retries. An exiting process may briefly accept new connections after it has
   * closed the existing ones.
   */
  private static final int QUICK_RETRIES = 10;

  private static final long QUICK_RETRY_MS = 20;
  private static final long RETRY_MS = 1_000;

  /** Receives notifications of exited processes. */
  @FunctionalInterface
  public interface ExitListener {

    /**
     * Called when a node's process has exited.
     *
     * @param nodeEpoch the epoch of the exited incarnation; a new one may have registered since
     */
    void onExit(int nodeId, long nodeEpoch);
  }

  /** Performs the mutual authentication of a connection between nodes. */
  @FunctionalInterface
  public interface Handshake {

    /**
     * Authenticates a newly connected socket, and blocks until that is complete.
     *
     * @return the socket to read from afterwards
     */
    Socket secure(Socket connected, InetSocketAddress node, int timeoutMs) throws IOException;
  }

  private final int self;
  private final Handshake handshake;
  private final ExitListener listener;
  private final Map<Integer, Watched> watched = new HashMap<>();
  private boolean closed;

  /**
   * Creates the detector.
   *
   * @param handshake the handshake without which inter-node listeners would close the connection
   * @param listener called once for each exited incarnation, on another thread
   */
  public PeerCrashDetector(int self, Handshake handshake, ExitListener listener) {
    this.self = self;
    this.handshake = handshake;
    this.listener = listener;
  }

  @Override
  public synchronized void onImage(MetadataDelta delta, MetadataImage image) {
    for (int nodeId : delta.nodes()) {
      NodeImage node = liveOther(image, nodeId);
      Watched before = watched.get(nodeId);
      if (before != null && node != null && before.nodeEpoch == node.nodeEpoch()) {
        continue;
      }
      if (before != null) {
        watched.remove(nodeId);
        before.end();
      }
      if (node != null) {
        Watched started = new Watched(node);
        watched.put(nodeId, started);
        Thread.ofVirtual().name("milena-watch-" + nodeId).start(started::run);
      }
    }
  }

  private @Nullable NodeImage liveOther(MetadataImage image, int nodeId) {
    NodeImage node = image.nodes().get(nodeId);
    return node == null || node.fenced() || nodeId == self || closed ? null : node;
  }

  @Override
  public synchronized void close() {
    closed = true;
    watched.values().forEach(Watched::end);
    watched.clear();
  }

  /** Monitors one incarnation of a node. */
  private final class Watched {

    private final int nodeId;
    private final long nodeEpoch;
    private final String host;
    private final int port;
    private volatile boolean ended;
    private volatile @Nullable Socket open;

    Watched(NodeImage node) {
      nodeId = node.id();
      nodeEpoch = node.nodeEpoch();
      host = node.endpointForNodes().host();
      port = node.endpointForNodes().port();
    }

    void end() {
      ended = true;
      Socket socket = open;
      if (socket != null) {
        closeQuietly(socket);
      }
    }

    void run() {
      boolean wasConnected = false;
      int retries = 0;
      while (!ended) {
        long startNanos = System.nanoTime();
        try (Socket socket = new Socket()) {
          open = socket;
          InetSocketAddress node = new InetSocketAddress(host, port);
          socket.connect(node, CONNECT_TIMEOUT_MS);
          wasConnected = true;
          awaitEnd(handshake.secure(socket, node, CONNECT_TIMEOUT_MS));
        } catch (ConnectException failure) {
          if (wasConnected && isRefused(failure) && !ended) {
            listener.onExit(nodeId, nodeEpoch);
            return;
          }
        } catch (IOException unreachable) {
          // The heartbeat timeout handles unreachable nodes.
        }
        boolean lasted = System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(1);
        retries = lasted && wasConnected ? 0 : retries + 1;
        if (retries > 0) {
          pause(retries > QUICK_RETRIES ? RETRY_MS : QUICK_RETRY_MS);
        }
      }
    }

    private void awaitEnd(Socket socket) throws IOException {
      while (!ended && socket.getInputStream().read() >= 0) {
        // A node sends nothing without a request.
      }
    }
  }

  private static boolean isRefused(ConnectException failure) {
    return OsError.of(failure) == OsError.ECONNREFUSED;
  }

  private static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException ignored) {
      // The socket is being discarded anyway.
    }
  }
}
