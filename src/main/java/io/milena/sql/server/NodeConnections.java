package io.milena.sql.server;

import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PrivateClient;
import io.milena.sql.http.RelayMessage;
import io.milena.sql.http.SqlRelayApi;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;

/** A pool of connections for SQL_RELAY requests to one node. This class is thread-safe. */
final class NodeConnections implements Closeable {

  private static final int CONNECT_TIMEOUT_MS = 10_000;
  private static final int REQUEST_TIMEOUT_MS = 3 * SqlRelayApi.WAIT_MS;
  private static final int IDLE_MAX = 8;

  private final String host;
  private final int port;
  private final Supplier<PrivateClient> client;
  private final BlockingDeque<BlockingPeerConnection> idle = new LinkedBlockingDeque<>(IDLE_MAX);
  private final Set<BlockingPeerConnection> open = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  NodeConnections(String host, int port, Supplier<PrivateClient> client) {
    this.host = host;
    this.port = port;
    this.client = client;
  }

  /** Sends a request, which must be safe to repeat, and returns the response. */
  RelayMessage call(RelayMessage request) throws IOException {
    BlockingPeerConnection pooled = idle.pollFirst();
    if (pooled != null) {
      try {
        return call(pooled, request);
      } catch (IOException _) {
        // The node closes a connection that is idle or whose SASL session has expired.
      }
    }
    return call(connect(), request);
  }

  private BlockingPeerConnection connect() throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, port);
    if (isClosed || address.isUnresolved()) {
      throw new IOException(isClosed ? "the relay has stopped" : host + " cannot be resolved");
    }
    BlockingPeerConnection connection = client.get().connect(address, CONNECT_TIMEOUT_MS);
    open.add(connection);
    if (isClosed) {
      connection.close();
    }
    return connection;
  }

  private RelayMessage call(BlockingPeerConnection connection, RelayMessage request)
      throws IOException {
    boolean isPooled = false;
    try {
      ByteBuffer response = SqlRelayApi.RPC.send(connection, request, REQUEST_TIMEOUT_MS);
      isPooled = idle.offerFirst(connection);
      return SqlRelayApi.RPC.decodeResponse(response);
    } catch (ApiException failure) {
      throw new IOException(failure.getMessage(), failure);
    } finally {
      if (!isPooled) {
        open.remove(connection);
        connection.close();
      }
    }
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Closes all connections, which fails the requests that are in flight. */
  @Override
  public void close() {
    isClosed = true;
    open.forEach(BlockingPeerConnection::close);
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
