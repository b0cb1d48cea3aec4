package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.http.HttpClients;
import io.milena.network.TestCertificates;
import io.milena.network.transport.TlsContext;
import io.milena.security.CertificateAuthority;
import io.milena.security.Pem;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the certificates of both sides allow on the ports of a node. */
class ClientCertificatesTest {

  private static final String TRUSTED = "ssl.truststore.certificates";
  private static final Duration VALIDITY = Duration.ofDays(1);

  @TempDir static Path directory;
  private static Path trustStore;
  private static TestNode node;
  private static Map<String, String> own;
  private static Map<String, String> partner;

  @BeforeAll
  static void start() throws Exception {
    var authority = CertificateAuthority.create("own", Instant.now(), VALIDITY);
    var identity =
        authority.issue(
            "node",
            List.of("127.0.0.1", "Events.example.com", "*.nodes.example.com"),
            Instant.now(),
            VALIDITY);
    own =
        Map.of(
            "ssl.keystore.type",
            "PEM",
            "ssl.keystore.key",
            Pem.of(identity.key()),
            "ssl.keystore.certificate.chain",
            Pem.of(identity.chain()),
            "ssl.truststore.type",
            "PEM",
            TRUSTED,
            Pem.of(List.of(authority.certificate())));
    partner = new HashMap<>(new TestCertificates(directory, "partner").pem("bob"));
    String both = own.get(TRUSTED) + partner.put(TRUSTED, own.get(TRUSTED));
    trustStore = Files.writeString(directory.resolve("trusted.pem"), both);

    Map<String, String> settings = new HashMap<>(own);
    settings.remove(TRUSTED);
    settings.put("ssl.truststore.location", trustStore.toString());
    settings.put("ssl.client.auth", "required");
    settings.put("listeners", "SSL://127.0.0.1:0");
    settings.put("milena.http", "https://127.0.0.1:0");
    node = TestNode.start(directory.resolve("node"), settings);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void connectionsEndWithTheTrustInTheirIssuer() throws Exception {
    try (Socket ownKafka = kafka(own);
        Socket ownHttp = http(own);
        Socket partnerKafka = kafka(partner);
        Socket partnerHttp = http(partner)) {
      assertThat(List.of(partnerKafka, partnerHttp)).allMatch(ClientCertificatesTest::isOpen);

      Files.writeString(trustStore, own.get(TRUSTED));

      Await.until(() -> !isOpen(partnerKafka), "the Kafka connection ends");
      Await.until(() -> !isOpen(partnerHttp), "the HTTP connection ends");
      assertThat(List.of(ownKafka, ownHttp)).allMatch(ClientCertificatesTest::isOpen);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "localhost, 200",
    "events.example.com:8443, 200",
    "one.nodes.example.com, 200",
    "a.b.nodes.example.com, 403",
    "nodes.example.com, 403",
    "rebound.example.org, 403"
  })
  void theHostMustBeKnownOrCertified(String host, int status) throws Exception {
    try (Socket socket = connect(own, node.http())) {
      HttpClients.write(
          socket, "GET /cluster HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n".formatted(host));
      assertThat(HttpClients.readAll(socket)).startsWith("HTTP/1.1 " + status);
    }
  }

  private static Socket kafka(Map<String, String> client) throws IOException {
    return connect(client, "//" + node.bootstrap());
  }

  private static Socket http(Map<String, String> client) throws IOException {
    Socket socket = connect(client, node.http());
    HttpClients.write(socket, "GET /live/topics HTTP/1.1\r\nHost: localhost\r\n\r\n");
    assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
    return socket;
  }

  private static Socket connect(Map<String, String> client, String address) throws IOException {
    URI uri = URI.create(address);
    return TlsContext.ofClient(client)
        .connect(new Socket(uri.getHost(), uri.getPort()), uri.getHost(), uri.getPort());
  }

  private static boolean isOpen(Socket socket) {
    try {
      socket.setSoTimeout(50);
      return socket.getInputStream().read(new byte[1 << 16]) >= 0;
    } catch (IOException failure) {
      return failure instanceof SocketTimeoutException;
    }
  }
}
