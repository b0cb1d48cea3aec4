package io.milena.replication.transport;

import io.milena.common.Backoff;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.threads.Threads;
import io.milena.network.AsyncPeerConnection;
import io.milena.network.NetworkLoop;
import io.milena.network.handler.ConnectionContext.TimerTask;
import io.milena.network.peer.PeerConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains a connection to another node while it is needed. It reconnects after a failure, and
 * closes a connection that receives nothing for too long. The reconnect backoff is reset by {@link
 * #resetBackoff()}. It is confined to one network loop.
 */
final class ReconnectingConnection implements AsyncPeerConnection.Listener {
  private static final Backoff BACKOFF = new Backoff(50, 1_000);

  /** The timeout of a connection attempt, after which the next one starts with a new SYN. */
  static final long CONNECT_MS_MAX = 2_000;

  private static final Logger LOG = LoggerFactory.getLogger(ReconnectingConnection.class);

  /** The callbacks of the connection's owner. All are called on the loop's thread. */
  interface Owner {
    /** Called when requests can be sent. */
    void connected(AsyncPeerConnection open);

    /** See {@link AsyncPeerConnection.Listener#onResponse}. */
    void onResponse(PeerConnection.Response response);

    /** See {@link AsyncPeerConnection.Listener#onPartialResponse}. */
    void onPartialResponse();

    /** Called with the reason for each attempt that has failed or connection that was lost. */
    void onError(String reason);

    /**
     * Called when all queued requests have been sent; see {@link AsyncPeerConnection#hasUnsent}.
     */
    void drained();

    /** Called when an established connection has closed. It is reopened if it is still needed. */
    void disconnected();
  }

  private final int nodeId;
  private final NetworkLoop loop;
  private final Clock clock;
  private final Supplier<@Nullable InetSocketAddress> addresses;
  private final int responseMaxBytes;
  private final long readTimeoutMs;
  private final Owner user;

  private String address = "";
  private @Nullable AsyncPeerConnection connection;
  private @Nullable TimerTask timer;
  private boolean wanted;
  private boolean connected;

  /** Whether a connection attempt is in progress or scheduled. */
  private boolean trying;

  /** The number of the current attempt, by which a superseded attempt is detected. */
  private int attempt;

  private long reconnectMs = BACKOFF.initialMs();
  private boolean failureLogged;
  private boolean peerErrorLogged;

  /**
   * Creates a connection that is not open yet.
   *
   * @param nodeId the other node's ID, for log messages
   * @param addresses supplies the node's current unresolved address, or null if it is unknown
   * @param responseMaxBytes the maximum response size
   * @param readTimeoutMs the time without incoming data after which the connection is closed
   */
  ReconnectingConnection(
      int nodeId,
      NetworkLoop loop,
      Clock clock,
      Supplier<@Nullable InetSocketAddress> addresses,
      int responseMaxBytes,
      long readTimeoutMs,
      Owner user) {
    this.nodeId = nodeId;
    this.loop = loop;
    this.clock = clock;
    this.addresses = addresses;
    this.responseMaxBytes = responseMaxBytes;
    this.readTimeoutMs = readTimeoutMs;
    this.user = user;
  }

  /** Connects if necessary, and stays connected until {@link #close}. */
  void open() {
    wanted = true;
    if (connection == null && !trying) {
      tryNow();
    }
  }

  /** Closes the connection and stops reconnecting. */
  void close(String reason) {
    wanted = false;
    giveUpAttempt();
    reconnectMs = BACKOFF.initialMs();
    if (connection != null) {
      connection.close(reason);
    }
  }

  /** Retries connecting immediately, because the other node may have moved or restarted. */
  void retryNow() {
    if (wanted && connection == null) {
      giveUpAttempt();
      reconnectMs = BACKOFF.initialMs();
      tryNow();
    }
  }

  /** Replaces the connection or the attempt immediately, if a connection is needed. */
  void reopen(String reason) {
    if (wanted) {
      close(reason);
      open();
    }
  }

  /** Closes the current connection because of a peer error. It is reopened after the backoff. */
  void disconnect(String reason) {
    if (connection != null) {
      // An earlier network failure must not hide the reason for which the peer is unusable.
      failureLogged &= peerErrorLogged;
      peerErrorLogged = true;
      connection.close(reason);
    }
  }

  /** Resets the backoff after a valid response. */
  void resetBackoff() {
    reconnectMs = BACKOFF.initialMs();
    peerErrorLogged = false;
    if (failureLogged) {
      failureLogged = false;
      LOG.info("Connection to node {} at {} restored", nodeId, address);
    }
  }

  private void giveUpAttempt() {
    attempt++;
    trying = false;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void tryNow() {
    trying = true;
    int current = ++attempt;
    InetSocketAddress unresolved = addresses.get();
    if (unresolved == null) {
      tryLater("it is not registered");
      return;
    }
    address = unresolved.getHostString() + ":" + unresolved.getPort();
    // Resolving a host name can block for seconds.
    Threads.virtual("resolve")
        .start(() -> {
          InetAddress host;
          try {
            host = InetAddress.getByName(unresolved.getHostString());
          } catch (UnknownHostException e) {
            loop.execute(() -> {
              if (current == attempt) {
                tryLater("its host name " + unresolved.getHostString() + " cannot be resolved");
              }
            });
            return;
          }
          loop.execute(() -> {
            if (current == attempt) {
              connect(new InetSocketAddress(host, unresolved.getPort()));
            }
          });
        });
  }

  private void connect(InetSocketAddress resolved) {
    try {
      connection =
          AsyncPeerConnection.connect(loop, resolved, responseMaxBytes, CONNECT_MS_MAX, this);
      trying = false;
    } catch (IOException e) {
      tryLater(String.valueOf(e.getMessage()));
    }
  }

  private void tryLater(String reason) {
    user.onError(reason);
    if (!failureLogged) {
      failureLogged = true;
      LOG.warn(
          "No connection to node {}{}: {}; retrying every {} ms",
          nodeId,
          address.isEmpty() ? "" : " at " + address,
          reason,
          BACKOFF.maxMs());
    }
    trying = true;
    timer = loop.schedule(reconnectMs, this::tryNow);
    reconnectMs = BACKOFF.nextMs(reconnectMs);
  }

  private void watch() {
    timer = loop.schedule(readTimeoutMs / 2, this::checkReadTimeout);
  }

  private void checkReadTimeout() {
    AsyncPeerConnection watched = connection;
    if (watched == null) {
      return;
    }
    long idleNanos = clock.monotonicNanos() - watched.lastReadNanos();
    if (idleNanos / clock.slowdown() > Durations.toNanos(readTimeoutMs)) {
      watched.close("it sent nothing for " + readTimeoutMs + " ms");
    } else {
      watch();
    }
  }

  @Override
  public void connected() {
    connected = true;
    watch();
    AsyncPeerConnection open = connection;
    if (open != null) {
      user.connected(open);
    }
  }

  @Override
  public void onResponse(PeerConnection.Response response) {
    user.onResponse(response);
  }

  @Override
  public void onPartialResponse() {
    user.onPartialResponse();
  }

  @Override
  public void drained() {
    user.drained();
  }

  @Override
  public void closed(String reason) {
    boolean was = connected;
    connection = null;
    connected = false;
    giveUpAttempt();
    if (was) {
      user.disconnected();
    }
    if (wanted && connection == null && !trying) {
      tryLater(reason);
    }
  }
}
