package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.LogCapture;
import io.milena.common.Clock;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.settings.ListenerSecurity;
import io.milena.network.transport.TlsContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which clients a TLS listener accepts and how it rejects the others. */
@Isolated
@Timeout(60)
class TlsHandshakeTest {

  private static final byte[] HEARTBEAT =
      WireClient.frame(
          ApiKeys.HEARTBEAT,
          4,
          1,
          new HeartbeatRequestData().setGroupId("group").setMemberId("member"));

  private static TestCertificates authority;
  private static TestCertificates untrusted;

  @BeforeAll
  static void issue(@TempDir Path directory, @TempDir Path elsewhere) throws Exception {
    authority = new TestCertificates(directory, "authority");
    // The CA needs the same name, or its clients would not even present their certificates.
    untrusted = new TestCertificates(elsewhere, "authority");
  }

  /** Returns the name of the listener's TLS provider. */
  String provider() {
    return "SunJSSE";
  }

  WireServer start(Map<String, String> more, Clock clock, List<String> users) throws Exception {
    Map<String, String> settings = new HashMap<>(authority.of("node"));
    settings.put("ssl.provider", provider());
    settings.putAll(more);
    ScriptedHandler handler =
        ScriptedHandler.responding(
            ApiKeys.HEARTBEAT,
            (context, _) -> {
              users.add(context.principal().toString());
              return new HeartbeatResponseData();
            });
    return WireServer.start(
        new ListenerSecurity(TlsContext.ofListener("LISTENER", settings, true)),
        trusting(authority.trusting()),
        WireServer.config(),
        clock,
        handler);
  }

  private static PeerSecurity trusting(Map<String, String> settings) {
    return new PeerSecurity(TlsContext.ofClient(settings));
  }

  private static void assertServed(WireClient client) throws IOException {
    client.send(HEARTBEAT);
    client.receive(ApiKeys.HEARTBEAT, 4, 1, new HeartbeatResponseData());
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void clientCertificateDeterminesPrincipal(String version) throws Exception {
    List<String> users = WireServer.recording();
    Map<String, String> settings = new HashMap<>();
    settings.put("ssl.client.auth", "required");
    settings.put("ssl.enabled.protocols", version);
    settings.put("ssl.principal.mapping.rules", "RULE:^CN=([a-z]+)$/$1/U,DEFAULT");
    try (WireServer server = start(settings, Clock.system(), users);
        WireClient ana = new WireClient(server.port(), 0, trusting(authority.of("ana")))) {
      assertServed(ana);
      assertThat(users).containsExactly("User:ANA");
    }
  }

  @Test
  void clientWithoutCertificateIsAnonymousIfNoneIsRequired() throws Exception {
    List<String> users = WireServer.recording();
    try (WireServer server = start(Map.of("ssl.client.auth", "requested"), Clock.system(), users);
        WireClient client = server.connect()) {
      assertServed(client);
      assertThat(users).containsExactly("User:ANONYMOUS");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void rejectsMissingOrUntrustedCertificateIfRequired(String version) throws Exception {
    Map<String, String> strange = new HashMap<>(untrusted.of("eve"));
    strange.putAll(authority.trusting());
    try (WireServer server =
            start(
                Map.of("ssl.client.auth", "required", "ssl.enabled.protocols", version),
                Clock.system(),
                List.of());
        LogCapture warnings = LogCapture.ofListeners()) {
      assertThatThrownBy(() -> exchange(server, trusting(authority.trusting())))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> exchange(server, trusting(strange))).isInstanceOf(IOException.class);
      WireServer.await("both failures are logged", () -> warnings.messages().size() == 2);
      assertThat(warnings.messages().getFirst())
          .contains("it has no certificate", "ssl.keystore.*");
      assertThat(warnings.messages().getLast()).contains("not issued by", "ssl.truststore.*");
    }
  }

  private static void exchange(WireServer server, PeerSecurity security) throws IOException {
    try (WireClient client = new WireClient(server.port(), 0, security)) {
      assertServed(client);
    }
  }

  @Test
  void logsClientThatDoesNotTrustTheNode() throws Exception {
    try (WireServer server = start(Map.of(), Clock.system(), List.of());
        LogCapture warnings = LogCapture.ofListeners()) {
      PrivateClient client = PrivateClient.ofNonMember(trusting(untrusted.trusting()), null);
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
      assertThatThrownBy(() -> client.connect(address, 20_000).close())
          .hasMessageContaining("ssl.truststore");
      WireServer.await("the failure is logged", () -> !warnings.messages().isEmpty());
      assertThat(warnings.messages().getFirst())
          .contains("does not accept this node's certificate", "ssl.truststore");
    }
  }

  @Test
  void invalidHandshakeClosesConnectionAndLogsOneLine() throws Exception {
    try (WireServer server = start(Map.of(), Clock.system(), List.of());
        LogCapture warnings = LogCapture.ofListeners()) {
      try (WireClient plain = new WireClient(server.port())) {
        plain.send(HEARTBEAT);
        assertThat(plain.isClosedByServer()).as("closed without a response").isTrue();
      }
      assertRejected(server, "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      assertRejected(server, Produces.records(1_000, 7));
      assertRejected(server, new byte[] {0x16, 3, 1, 0, 5, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1});
      assertRejected(server, new byte[] {0x16, 3, 1, -1, -1, 1, 0, 0, 0});
      assertThat(warnings.messages()).hasSize(5);
      assertThat(warnings.messages().get(0)).contains("security.protocol=SSL");
      assertThat(warnings.messages().get(1)).contains("HTTP request");
    }
  }

  private static void assertRejected(WireServer server, byte[] bytes) throws IOException {
    try (WireClient client = new WireClient(server.port())) {
      client.send(bytes);
      assertEnded(client);
    }
  }

  private static void assertEnded(WireClient client) throws IOException {
    try {
      assertThat(client.in().readNBytes(100).length).as("an alert at most").isLessThan(100);
    } catch (SocketException reset) {
      // The server did not read the rest of the input.
    }
  }

  /** A client that only probes whether the port is open is not logged. */
  @Test
  void closesConnectionWithStalledHandshake() throws Exception {
    ManualClock clock = new ManualClock();
    try (WireServer server = start(Map.of(), clock, WireServer.recording());
        LogCapture warnings = LogCapture.ofListeners();
        WireClient idle = new WireClient(server.port());
        WireClient started = new WireClient(server.port())) {
      new WireClient(server.port()).close();
      WireServer.await("closed", () -> server.metrics().connectionsClosed() == 1);
      assertThat(warnings.messages()).isEmpty();
      started.send(new byte[] {0x16, 3, 1, 0, 100, 1});
      WireServer.await("accepted", () -> server.metrics().connectionsAccepted() == 3);
      exchange(server, trusting(authority.trusting()));
      clock.advanceMs(ConnectionIdentity.HANDSHAKE_MS_MAX + 1);
      server.server.loops().forEach(loop -> loop.execute(() -> {}));
      assertEnded(idle);
      assertEnded(started);
      assertThat(warnings.messages())
          .hasSize(2)
          .allSatisfy(line -> assertThat(line).contains("no complete TLS handshake"));
    }
  }

  @Test
  void aHandshakeAndARequestThatComeByteByByteAreServed() throws Exception {
    try (WireServer server = start(Map.of(), Clock.system(), WireServer.recording());
        ServerSocket relay = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread relaying = Thread.ofVirtual().start(() -> relay(relay, server.port()));
      try (WireClient client =
          new WireClient(relay.getLocalPort(), 0, trusting(authority.trusting()))) {
        assertServed(client);
      }
      relaying.join();
    }
  }

  /** Forwards the client's bytes to the node one at a time. */
  private static void relay(ServerSocket accepting, int port) {
    try (Socket client = accepting.accept();
        Socket node = new Socket(InetAddress.getLoopbackAddress(), port)) {
      node.setTcpNoDelay(true);
      Thread back =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  node.getInputStream().transferTo(client.getOutputStream());
                } catch (IOException closed) {
                  // The client has received everything it needed.
                }
              });
      OutputStream out = node.getOutputStream();
      InputStream in = client.getInputStream();
      for (int next = in.read(); next >= 0; next = in.read()) {
        out.write(next);
      }
      node.shutdownOutput();
      back.join();
    } catch (IOException | InterruptedException closed) {
      // One side closed the connection, which the test detects.
    }
  }

  /**
   * In TLS 1.3 a second handshake is a key update. In TLS 1.2 it is a renegotiation, which would
   * only load the node.
   */
  @Test
  void allowsKeyUpdateButRejectsRenegotiation() throws Exception {
    try (WireServer server = start(Map.of(), Clock.system(), WireServer.recording())) {
      try (SSLSocket socket = open(server, "TLSv1.3")) {
        for (int i = 0; i < 3; i++) {
          socket.startHandshake();
          assertResponded(socket);
        }
      }
      try (SSLSocket socket = open(server, "TLSv1.2")) {
        assertResponded(socket);
        assertThatThrownBy(
                () -> {
                  socket.startHandshake();
                  assertResponded(socket);
                })
            .isInstanceOf(IOException.class);
      }
    }
  }

  private static SSLSocket open(WireServer server, String version) throws IOException {
    Map<String, String> settings = new HashMap<>(authority.trusting());
    settings.put("ssl.enabled.protocols", version);
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
    Socket connected = new Socket(address.getAddress(), address.getPort());
    return (SSLSocket)
        TlsContext.ofClient(settings).connect(connected, address.getHostString(), server.port());
  }

  private static void assertResponded(Socket socket) throws IOException {
    socket.getOutputStream().write(HEARTBEAT);
    byte[] size = socket.getInputStream().readNBytes(4);
    assertThat(size).hasSize(4);
    assertThat(socket.getInputStream().readNBytes(size[3])).hasSize(size[3]);
  }

  @Test
  void aNodeWithAnExpiredCertificateIsNotTrusted(@TempDir Path directory) throws Exception {
    TestCertificates own = new TestCertificates(directory, "own");
    Map<String, String> settings = new HashMap<>(own.of("late"));
    own.keyStore("late", Instant.now().minusSeconds(60));
    TlsContext late = TlsContext.ofListener("LISTENER", settings, false);
    try (WireServer server =
        WireServer.start(
            new ListenerSecurity(late),
            trusting(own.trusting()),
            WireServer.config(),
            Clock.system())) {
      PrivateClient client = PrivateClient.ofNonMember(trusting(own.trusting()), null);
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
      assertThatThrownBy(() -> client.connect(address, 20_000).close())
          .hasMessageContaining("has expired");
    }
  }
}
