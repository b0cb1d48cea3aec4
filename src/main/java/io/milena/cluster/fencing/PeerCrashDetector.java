package io.milena.cluster.fencing;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.files.OsError;
import io.milena.common.threads.Threads;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.network.peer.PeerDeadline;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects immediately when the process of another node exits. It holds an idle connection to the
 * Kafka listener of every other node that has been live. If that connection breaks and a new one is
 * refused, the process has certainly exited. A refusal of the first connection may also come from a
 * firewall, and is only a hint. Other connection failures prove nothing, and are left to the quorum
 * leader's heartbeat timeout.
 *
 * <p>Each monitored node has one virtual thread, which blocks in a socket read.
 */
public final class PeerCrashDetector implements MetadataListener, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeerCrashDetector.class);
  private static final Clock CLOCK = Clock.system();

  private static final int CONNECT_TIMEOUT_MS = 1_000;

  /** This includes loading the TLS classes on both sides, which takes long on a busy machine. */
  private static final int HANDSHAKE_TIMEOUT_MS = 5_000;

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

  /** Holds an idle connection to another node. */
  @FunctionalInterface
  public interface IdleConnection {

    /**
     * Authenticates a connected socket, and then blocks until either side closes it.
     *
     * @param timeoutMs the timeout for authenticating
     * @return the reason for which the authenticated connection has ended
     */
    IOException awaitClose(SocketChannel connected, InetSocketAddress node, int timeoutMs)
        throws IOException;
  }

  private final int self;
  private final PeerDeadline deadline;
  private final IdleConnection idle;
  private final ExitListener listener;
  private final ExitListener onRefused;
  private final Map<Integer, Watched> watched = new HashMap<>();
  private boolean closed;

  /**
   * Creates the detector.
   *
   * @param deadline closes a connection that was dropped silently, so that it is replaced
   * @param idle authenticates each connection, which the listener would otherwise close
   * @param listener called once for each exited incarnation, on another thread
   * @param onRefused called likewise if an incarnation refuses the first connection
   */
  public PeerCrashDetector(
      int self,
      PeerDeadline deadline,
      IdleConnection idle,
      ExitListener listener,
      ExitListener onRefused) {
    this.onRefused = onRefused;
    this.self = self;
    this.deadline = deadline;
    this.idle = idle;
    this.listener = listener;
  }

  @Override
  public synchronized void onImage(MetadataDelta delta, MetadataImage image) {
    for (int nodeId : delta.nodes()) {
      NodeImage node = nodeId == self || closed ? null : image.members().get(nodeId);
      Watched before = watched.get(nodeId);
      // A node that hangs is fenced first, and may be killed later. A node that is live again after
      // a reported exit was only refusing connections.
      if (before != null
          && node != null
          && before.nodeEpoch == node.nodeEpoch()
          && (node.fenced() || !before.ended)) {
        continue;
      }
      if (before != null) {
        watched.remove(nodeId);
        before.end();
      }
      if (node != null && !node.fenced()) {
        Watched started = new Watched(node);
        watched.put(nodeId, started);
        Threads.virtual("crash-detector-" + nodeId).start(started::run);
      }
    }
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
    private volatile @Nullable SocketChannel open;

    Watched(NodeImage node) {
      nodeId = node.id();
      nodeEpoch = node.nodeEpoch();
      host = node.endpointForNodes().host();
      port = node.endpointForNodes().port();
    }

    void end() {
      ended = true;
      Utils.closeQuietly(open, "the connection to a node");
    }

    void run() {
      boolean wasConnected = false;
      int retries = 0;
      for (boolean isFirst = true; !ended; isFirst = false) {
        long startNanos = CLOCK.monotonicNanos();
        try (SocketChannel socket = SocketChannel.open()) {
          deadline.applyTo(socket);
          open = socket;
          InetSocketAddress node = new InetSocketAddress(host, port);
          socket.socket().connect(node, CONNECT_TIMEOUT_MS);
          wasConnected = true;
          if (ended) {
            // end() may have missed this socket.
            return;
          }
          IOException reason = idle.awaitClose(socket, node, HANDSHAKE_TIMEOUT_MS);
          if (PeerDeadline.hasExpired(reason)) {
            // The process has not closed the connection, so a firewall may reject the next one.
            wasConnected = false;
            LOG.warn(
                "A connection to node {} at {} stopped responding, and is reopened: {}",
                nodeId,
                node,
                reason.getMessage());
          }
        } catch (ConnectException failure) {
          if (wasConnected && isRefused(failure) && !ended) {
            ended = true;
            listener.onExit(nodeId, nodeEpoch);
            return;
          }
          if (isFirst && isRefused(failure)) {
            onRefused.onExit(nodeId, nodeEpoch);
          }
        } catch (IOException unreachable) {
          // The heartbeat timeout handles unreachable nodes.
        }
        boolean lasted = CLOCK.monotonicNanos() - startNanos > Durations.toNanos(1_000);
        retries = lasted && wasConnected ? 0 : retries + 1;
        if (retries > 0) {
          CLOCK.sleep(Durations.ofMillis(retries > QUICK_RETRIES ? RETRY_MS : QUICK_RETRY_MS));
        }
      }
    }
  }

  private static boolean isRefused(ConnectException failure) {
    return OsError.of(failure) == OsError.ECONNREFUSED;
  }
}
