package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.TestCertificates;
import io.milena.node.TestNode;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an HTTP port that uses TLS and authenticates clients by certificate. */
@Timeout(120)
class HttpsTest {

  private static final String JSON = "application/vnd.kafka.json.v2+json";

  @TempDir static Path directory;
  private static TestCertificates authority;
  private static TestNode node;
  private static HttpClients ana;
  private static HttpClients anonymous;

  @BeforeAll
  static void start() throws Exception {
    authority = new TestCertificates(directory, "authority");
    Map<String, String> settings = new HashMap<>(authority.of("node"));
    settings.put("milena.http", "https://127.0.0.1:0");
    settings.put("listener.name.http.ssl.client.auth", "requested");
    settings.put("ssl.principal.mapping.rules", "RULE:^CN=(.*)$/$1/");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:ana");
    node = TestNode.start(directory.resolve("node"), settings);
    ana = new HttpClients(node.http(), context(authority.keyStore("ana")));
    anonymous = new HttpClients(node.http(), context(null));
  }

  @AfterAll
  static void stop() {
    ana.close();
    anonymous.close();
    node.close();
  }

  private static SSLContext context(Path certificate) throws Exception {
    TrustManagerFactory trusted =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trusted.init(store(authority.trustStore()));
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(
        certificate == null ? null : store(certificate), TestCertificates.PASSWORD.toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
    return context;
  }

  private static KeyStore store(Path file) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      store.load(in, TestCertificates.PASSWORD.toCharArray());
    }
    return store;
  }

  private static void produce(String topic, String value) throws Exception {
    HttpResponse<String> response =
        ana.send("POST", "/topics/" + topic, JSON, "{\"records\":[{\"value\":\"" + value + "\"}]}");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
  }

  @Test
  void certificateIdentifiesClient() throws Exception {
    assertThat(ana.get("/cluster").statusCode()).isEqualTo(200);
    assertThat(anonymous.get("/cluster").statusCode()).isEqualTo(401);
    assertThat(anonymous.get("/health/live").statusCode()).isEqualTo(200);
  }

  /** Sends the request as a browser would, with its client certificate for the port. */
  @Test
  void aPageOfAnotherOriginDoesNotUseACertificate() throws Exception {
    HttpRequest.Builder request = ana.request("/cluster").header("Sec-Fetch-Site", "cross-site");
    assertThat(ana.bytes(request).statusCode()).isEqualTo(403);
  }

  @Test
  void errorReachesClientThatIsStillSending() throws Exception {
    URI port = URI.create(node.http());
    try (Socket socket =
        context(null).getSocketFactory().createSocket(port.getHost(), port.getPort())) {
      HttpClients.write(
          socket,
          "POST /topics/t HTTP/1.1\r\nHost: localhost\r\nContent-Type: %s\r\nContent-Length: 99000000\r\n\r\n"
                  .formatted(JSON)
              + " ".repeat(500_000));

      assertThat(HttpClients.readAll(socket)).startsWith("HTTP/1.1 4").contains("error_code");
    }
  }

  @Test
  void linksLeadToHttps() throws Exception {
    assertThat(ana.get("/v3/clusters").body()).contains("\"self\":\"" + node.http() + "/v3/");
    HttpResponse<String> created =
        ana.send("POST", "/consumers/links", "application/vnd.kafka.v2+json", "{}");
    assertThat(created.body()).contains("\"base_uri\":\"" + node.http() + "/");
  }

  /** The file exceeds the socket buffers, and the client reads it in small pieces. */
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
  @Tag("extended")
  void filesArriveAsTheyAre(String version) throws Exception {
    String topic = "files-" + version.replace("v1.", "-");
    String value = "x".repeat(900_000);
    for (int i = 0; i < 16; i++) {
      produce(topic, i + value);
    }
    try (var files = Files.walk(directory.resolve("node"));
        SSLSocket socket =
            (SSLSocket)
                context(authority.keyStore("ana"))
                    .getSocketFactory()
                    .createSocket("127.0.0.1", port())) {
      socket.setEnabledProtocols(new String[] {version});
      byte[] onDisk =
          Files.readAllBytes(
              files
                  .filter(each -> each.toString().endsWith(topic + "-0/00000000000000000000.log"))
                  .findFirst()
                  .orElseThrow());
      HttpClients.write(
          socket,
          "GET /log/%s/0/segments/0.log HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
              .formatted(topic));
      byte[] response = socket.getInputStream().readAllBytes();
      byte[] body = Arrays.copyOfRange(response, response.length - onDisk.length, response.length);
      assertThat(onDisk).hasSizeGreaterThan(14_000_000);
      assertThat(Arrays.equals(body, onDisk)).isTrue();
      assertThat(socket.getSession().getProtocol()).isEqualTo(version);
    }
  }

  private static int port() {
    return Integer.parseInt(node.http().substring(node.http().lastIndexOf(':') + 1));
  }

  @Test
  void streamsFollow() throws Exception {
    produce("followed", "first");
    HttpRequest.Builder stream = ana.request("/stream?topics=followed&from=earliest");
    try (InputStream lines = ana.open(stream).body()) {
      assertThat(new String(lines.readNBytes(20))).startsWith("{");
      produce("followed", "second");
      StringBuilder read = new StringBuilder();
      while (read.indexOf("second") < 0) {
        read.append((char) lines.read());
      }
    }
  }

  @Test
  void recordsAreSentByWebSocket() throws Exception {
    CompletableFuture<String> receipt = new CompletableFuture<>();
    WebSocket socket =
        ana.client()
            .newWebSocketBuilder()
            .buildAsync(
                URI.create(node.http().replace("https:", "wss:") + "/produce?topic=sent"),
                new WebSocket.Listener() {
                  @Override
                  public CompletionStage<?> onText(WebSocket at, CharSequence text, boolean last) {
                    receipt.complete(text.toString());
                    return null;
                  }
                })
            .get(60, TimeUnit.SECONDS);
    socket.sendText("{\"value\":1}", true);
    assertThat(receipt.get(60, TimeUnit.SECONDS)).isEqualTo("{\"partition\":0,\"offset\":0}");
    socket.abort();
  }

  @Test
  void plainHttpClientGetsHelpfulError() throws Exception {
    try (Socket socket = new Socket("127.0.0.1", port())) {
      HttpClients.write(socket, "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
      assertThat(HttpClients.readAll(socket))
          .startsWith("HTTP/1.1 400 ")
          .contains("begin the URL with https://");
    }
  }

  @Test
  void certificateFromAnotherCaDoesNotAuthenticate() throws Exception {
    TestCertificates others =
        new TestCertificates(Files.createDirectory(directory.resolve("others")), "others");
    try (HttpClients untrusted = new HttpClients(node.http(), context(others.keyStore("ana")))) {
      assertThat(untrusted.get("/cluster").statusCode()).isEqualTo(401);
    }
  }
}
