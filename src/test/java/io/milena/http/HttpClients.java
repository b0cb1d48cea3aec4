package io.milena.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client for tests of the HTTP port. Every response that is read as text is validated
 * against the OpenAPI document.
 */
public final class HttpClients implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApiDocument DOCUMENT = ApiDocument.read();

  private final HttpClient client;
  private final String base;

  /**
   * @param base such as http://127.0.0.1:8080
   */
  public HttpClients(String base) {
    this(base, null);
  }

  /**
   * @param encryption the trusted CAs and the client certificate, or null for the JVM's defaults
   */
  HttpClients(String base, @Nullable SSLContext encryption) {
    this(
        encryption == null
            ? HttpClient.newBuilder()
            : HttpClient.newBuilder().sslContext(encryption),
        base);
  }

  private HttpClients(HttpClient.Builder builder, String base) {
    this.base = base;
    this.client = builder.version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT).build();
  }

  /** Returns a client that connects from a local address. */
  static HttpClients from(InetAddress local, String base) {
    return new HttpClients(HttpClient.newBuilder().localAddress(local), base);
  }

  public HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(base + path)).timeout(TIMEOUT);
  }

  /** Adds password authentication to a request. */
  public static HttpRequest.Builder as(String user, String password, HttpRequest.Builder request) {
    byte[] credentials = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
    return request.header(
        "Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
  }

  public HttpResponse<String> get(String path) throws Exception {
    HttpResponse<String> response =
        client.send(request(path).build(), HttpResponse.BodyHandlers.ofString());
    DOCUMENT.check("GET", null, response);
    return response;
  }

  public HttpResponse<byte[]> bytes(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
  }

  HttpResponse<InputStream> open(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
  }

  public HttpResponse<String> send(String method, String path, String type, String body)
      throws Exception {
    HttpResponse<String> response =
        client.send(
            request(path)
                .header("Content-Type", type)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    DOCUMENT.check(method, body, response);
    return response;
  }

  HttpClient client() {
    return client;
  }

  /** Opens a raw socket, to which the test writes the request bytes itself. */
  Socket raw() throws IOException {
    URI uri = URI.create(base);
    Socket socket = new Socket();
    socket.connect(new InetSocketAddress(uri.getHost(), uri.getPort()));
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    return socket;
  }

  public static void write(Socket socket, String text) throws IOException {
    OutputStream out = socket.getOutputStream();
    out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    out.flush();
  }

  /** Reads until the peer closes the connection. */
  public static String readAll(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
  }

  /** Closes the client, including any open streams. */
  @Override
  public void close() {
    client.shutdownNow();
    client.close();
  }
}
