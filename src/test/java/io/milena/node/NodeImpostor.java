package io.milena.node;

import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.cli.Connection;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.transport.TlsContext;
import io.milena.security.ClusterSecret;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.Map;

/**
 * Connects to a test's node as another node would.
 *
 * @param identity a PEM file with a key and its certificate
 * @param authority a PEM file with the CA that is trusted
 * @param secret the cluster secret
 */
record NodeImpostor(Path identity, Path authority, String secret) {
  private static final int TIMEOUT_MS = 20_000;

  private TlsContext tls() {
    return TlsContext.ofNodes(identity, authority, Map.of());
  }

  /** Authenticates on the Kafka listener, as replication and forwarded requests do. */
  void request(TestNode node) throws IOException {
    var _ =
        ClusterInfoApi.RPC.call(
            PrivateClient.ofNode(
                new PeerSecurity(tls()),
                new ClusterSecret(secret, node.image().clusterId().orElseThrow())),
            Connection.parseAll(node.bootstrap()).getFirst(),
            Empty.BODY,
            TIMEOUT_MS);
  }

  /** Opens a connection to the cluster port, which carries the quorum and Akka's remoting. */
  Socket connectToClusterPort(TestNode node) throws IOException {
    int port = node.image().members().get(node.node().nodeId()).clusterAddress().port();
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(TIMEOUT_MS);
    return tls().connect(socket, "localhost", port);
  }

  /** Returns whether the node closes a connection to its cluster port, which it otherwise keeps. */
  boolean isRejectedAtClusterPort(TestNode node) {
    try {
      return isClosedByNode(connectToClusterPort(node));
    } catch (IOException handshake) {
      return true;
    }
  }

  static boolean isClosedByNode(Socket connection) {
    try (connection) {
      return connection.getInputStream().read() < 0;
    } catch (IOException failure) {
      return !(failure instanceof SocketTimeoutException);
    }
  }
}
