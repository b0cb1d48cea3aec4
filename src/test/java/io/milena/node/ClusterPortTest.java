package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.LogCapture;
import io.milena.network.TestCertificates;
import io.milena.network.transport.TlsContext;
import io.milena.security.ClusterSecret;
import io.milena.security.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests what a peer that is not a node can do on the cluster port. */
@Isolated("asserts that no stack trace is logged")
@Tag("extended")
@Timeout(120)
class ClusterPortTest {

  /** More than the port allows to be unauthenticated. */
  private static final int FLOOD = 150;

  private static final String SECRET = "the secret of a test";
  private static final String CLUSTER_ID = Uuid.randomUuid().toString();

  @TempDir Path directory;
  private final List<TestNode> nodes = new ArrayList<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final LogCapture log = LogCapture.ofAll();

  @AfterEach
  void stop() throws IOException {
    log.close();
    for (Socket socket : sockets) {
      socket.close();
    }
    TestNode.closeAll(nodes);
    assertThat(log.stackTraces()).isEmpty();
  }

  private void start(Map<String, String> given) {
    int id = nodes.size() + 1;
    Map<String, String> settings = new HashMap<>(given);
    settings.put("node.id", Integer.toString(id));
    if (id > 1) {
      settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
    }
    nodes.add(TestNode.start(directory.resolve("data" + id), settings));
  }

  private Socket connect() throws IOException {
    int port = nodes.getFirst().image().members().get(1).clusterAddress().port();
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    socket.setSoTimeout(20_000);
    return socket;
  }

  /** Returns Artery's header, followed by the start of a frame with random content. */
  private static byte[] garbage(int stream, int frameLength) {
    byte[] bytes = new byte[5_000];
    new Random(frameLength).nextBytes(bytes);
    ByteBuffer.wrap(bytes)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put("AKKA".getBytes(StandardCharsets.US_ASCII))
        .put((byte) stream)
        .putInt(frameLength);
    return bytes;
  }

  private void assertRejected(byte[] bytes) throws IOException {
    Socket socket = connect();
    socket.getOutputStream().write(bytes);
    assertThat(isClosed(socket)).isTrue();
  }

  /** Waits for the node to close or reset a connection. */
  private static boolean isClosed(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read() < 0;
    } catch (SocketException | SSLException reset) {
      return true;
    }
  }

  /** Opens connections that never authenticate, and checks that the oldest is evicted. */
  private void flood(byte[] start) throws IOException {
    Socket oldest = connect();
    oldest.getOutputStream().write(start);
    for (int i = 0; i < FLOOD; i++) {
      connect().getOutputStream().write(start);
    }
    assertThat(isClosed(oldest)).isTrue();
  }

  @Test
  void garbageIsRejectedWhileNodesJoin() throws Exception {
    start(Map.of());
    for (int stream = 1; stream <= 3; stream++) {
      for (int length : new int[] {Integer.MIN_VALUE, -4, 0, 28, 4_000, Integer.MAX_VALUE}) {
        assertRejected(garbage(stream, length));
      }
    }
    assertThat(log.contains("it is not a node of this cluster")).isTrue();

    flood(new byte[] {'A', 'K', 'K', 'A', 1});
    start(Map.of());

    TestNode.awaitSameMetadata(nodes);
    assertThat(nodes.getLast().image().members()).hasSize(2);
  }

  @Test
  void usesMutualTlsIfTheInterBrokerListenerUsesTls() throws Exception {
    TestCertificates authority = new TestCertificates(directory, "authority");
    start(ofListener(authority.of("node1")));

    assertRejected(garbage(1, 28));
    assertThat(log.contains("it does not use TLS, but this port does")).isTrue();
    // Reading the alert closes the socket, and the node logs nothing if its peer closes first.
    Socket anonymous = handshakeWithoutCertificate();
    Await.until(() -> log.contains("the TLS handshake failed"), "the rejection is logged");
    assertThat(isClosed(anonymous)).isTrue();

    byte[] incompleteHello = {0x16, 3, 3, 1, 0};
    Socket authenticated = handshakeAsNode();
    flood(incompleteHello);
    authenticated.setSoTimeout(1);
    assertThatThrownBy(() -> isClosed(authenticated))
        .as("an authenticated connection is not evicted")
        .isInstanceOf(SocketTimeoutException.class);
    start(ofListener(authority.pem("node2")));
    TestNode.awaitSameMetadata(nodes);
    assertThat(nodes.getLast().image().members()).hasSize(2);
  }

  /** Connects as a client that trusts the node. In TLS 1.3, the node checks the client later. */
  private Socket handshakeWithoutCertificate() throws IOException {
    ClusterSecret secret = new ClusterSecret(SECRET, Uuid.fromString(CLUSTER_ID));
    return TlsContext.ofClient(
            Map.of(
                "ssl.truststore.type", "PEM",
                "ssl.truststore.certificates", Pem.of(List.of(secret.authority().certificate())),
                "ssl.endpoint.identification.algorithm", ""))
        .connect(connect(), "127.0.0.1", 1);
  }

  /** The connection's certificate is derived from the secret, as that of a node is. */
  private Socket handshakeAsNode() throws IOException {
    ClusterSecret secret = new ClusterSecret(SECRET, Uuid.fromString(CLUSTER_ID));
    return TlsContext.ofNodes(secret.authority(), Map.of()).connect(connect(), "127.0.0.1", 1);
  }

  /** Returns the settings of a listener that does not request certificates, under its prefix. */
  private static Map<String, String> ofListener(Map<String, String> tls) {
    Map<String, String> settings = new HashMap<>();
    tls.forEach((name, value) -> settings.put("listener.name.internal." + name, value));
    settings.put("milena.cluster.secret", SECRET);
    settings.put("milena.cluster.id", CLUSTER_ID);
    settings.put("listeners", "INTERNAL://127.0.0.1:0");
    settings.put("listener.security.protocol.map", "INTERNAL:SSL");
    return settings;
  }
}
