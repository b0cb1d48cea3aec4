package io.milena.tier.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.clients.ForeignClient;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a request to a store that hangs ends at its deadline, and harms nothing else. */
@Tag("tier")
@Timeout(60)
@Isolated("replaces the JVM's trust store")
@ExtendWith(S3Credentials.class)
class S3DeadlineIT {
  private static final Duration DEADLINE = Duration.ofSeconds(5);
  private static final String PASSWORD = "password";

  private static SSLContext tls;

  private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void createAndTrustACertificate(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("keys.p12");
    ForeignClient.run(
        System.getProperty("java.home") + "/bin/keytool",
        "-genkeypair",
        "-keyalg",
        "EC",
        "-dname",
        "CN=store",
        "-ext",
        "san=ip:127.0.0.1",
        "-keystore",
        file.toString(),
        "-storepass",
        PASSWORD);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray()), PASSWORD.toCharArray());
    tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    System.setProperty("javax.net.ssl.trustStore", file.toString());
    System.setProperty("javax.net.ssl.trustStorePassword", PASSWORD);
  }

  @AfterAll
  static void restoreTheTrustStore() {
    System.clearProperty("javax.net.ssl.trustStore");
    System.clearProperty("javax.net.ssl.trustStorePassword");
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  /** Returns a store whose server sends the beginning of a response, and never reads. */
  private ObjectStore hangingAfter(String response, String scheme) throws IOException {
    ServerSocketFactory sockets =
        scheme.equals("https") ? tls.getServerSocketFactory() : ServerSocketFactory.getDefault();
    ServerSocket server = sockets.createServerSocket(0, 10, InetAddress.getByName("127.0.0.1"));
    ObjectStore store =
        new S3Store(
            "bucket",
            "",
            S3Endpoint.parse(scheme + "://127.0.0.1:" + server.getLocalPort()),
            _ -> DEADLINE);
    resources.addAll(List.of(store, server));
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            Socket client = server.accept();
            resources.add(client);
            client.getOutputStream().write(response.getBytes(UTF_8));
          } catch (IOException _) {
            // The test has ended.
          }
        });
    return store;
  }

  private static void assertTimesOut(ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("timeout");
    assertThat(Thread.interrupted()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void anUploadThatTheServerStopsReadingTimesOut(String scheme) throws IOException {
    ObjectStore store = hangingAfter("HTTP/1.1 100 Continue\r\n\r\n", scheme);

    assertTimesOut(() -> store.put("key", LargeUpload.content()));
  }

  @Test
  void anArchivedObjectIsNotMistakenForADenial() throws IOException {
    String body = "<Error><Code>InvalidObjectState</Code><Message>archived</Message></Error>";
    ObjectStore store =
        hangingAfter(
            "HTTP/1.1 403 Forbidden\r\nContent-Length: " + body.length() + "\r\n\r\n" + body,
            "http");

    assertThatThrownBy(() -> store.get("key", 0, 1, OutputStream.nullOutputStream()))
        .isInstanceOf(ArchivedObjectException.class);
  }

  @Test
  void aDownloadThatStallsTimesOut() throws IOException {
    ObjectStore store =
        hangingAfter("HTTP/1.1 206 Partial Content\r\nContent-Length: 100\r\n\r\nbegin", "https");

    assertTimesOut(() -> store.get("key", 0, 100, OutputStream.nullOutputStream()));
  }

  @Test
  void aTimeoutDoesNotCloseTheFileThatIsBeingUploaded(@TempDir Path directory) throws IOException {
    ObjectStore store = hangingAfter("HTTP/1.1 100 Continue\r\n\r\n", "http");
    try (FileChannel segment =
        FileChannel.open(Files.write(directory.resolve("segment"), new byte[1]))) {
      Content content = new Content();
      content.add(
          ByteBuffer.allocate(1),
          () -> {
            // The disk is slower than the deadline.
            new CompletableFuture<>()
                .completeOnTimeout(null, DEADLINE.toSeconds() + 1, TimeUnit.SECONDS)
                .join();
            ByteBuffer bytes = ByteBuffer.allocate(1);
            segment.read(bytes, 0);
            return bytes.flip();
          });

      assertTimesOut(() -> store.put("key", content));
      assertThat(segment.isOpen()).isTrue();
    }
  }
}
