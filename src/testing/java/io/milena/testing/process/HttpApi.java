package io.milena.testing.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * A client for the HTTP API of nodes. It uses {@link HttpURLConnection}, which loads much faster
 * than {@code HttpClient} and starts no thread that Java 17 could not stop.
 */
public final class HttpApi {
  private static final int TIMEOUT_MS = 30_000;

  /** The status code and the body of a response. */
  public record Response(int status, String body) {
    public boolean isSuccess() {
      return status / 100 == 2;
    }
  }

  private final Consumer<HttpURLConnection> security;

  private HttpApi(Consumer<HttpURLConnection> security) {
    this.security = security;
  }

  /** Returns a client for a cluster without TLS and authentication. */
  public static HttpApi unsecured() {
    return new HttpApi(connection -> {});
  }

  /** Returns a client that trusts the CA in a PEM file, and authenticates as a user. */
  public static HttpApi secured(Path caCertificate, String user, String password)
      throws IOException {
    SSLSocketFactory sockets = trusting(caCertificate);
    String login = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    return new HttpApi(connection -> {
      ((HttpsURLConnection) connection).setSSLSocketFactory(sockets);
      connection.setRequestProperty("Authorization", "Basic " + login);
    });
  }

  private static SSLSocketFactory trusting(Path caCertificate) throws IOException {
    try (InputStream pem = Files.newInputStream(caCertificate)) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException failure) {
      throw new IOException("cannot load the CA certificate " + caCertificate, failure);
    }
  }

  /** Sends a GET request. An error status is returned, not thrown. */
  public Response get(String url) throws IOException {
    return response(open(url));
  }

  /** Sends a POST request with a JSON body. An error status is returned, not thrown. */
  public Response post(String url, String json) throws IOException {
    HttpURLConnection connection = open(url);
    connection.setRequestProperty("Content-Type", "application/json");
    connection.setDoOutput(true);
    try (OutputStream body = connection.getOutputStream()) {
      body.write(json.getBytes(UTF_8));
    }
    return response(connection);
  }

  /**
   * Creates a resource with a POST request, which is retried while the cluster is unavailable. The
   * resource may already exist, because a request that has timed out may still have created it.
   *
   * @return the body of the last response if the resource was not created
   */
  public Optional<String> create(String url, String json, Duration timeout)
      throws IOException, InterruptedException {
    AtomicReference<Response> last = new AtomicReference<>();
    Polling.until(
        () -> {
          last.set(post(url, json));
          return last.get().status() < HttpURLConnection.HTTP_UNAVAILABLE;
        },
        timeout);
    boolean exists = last.get().isSuccess() || last.get().body().contains("already exists");
    return exists ? Optional.empty() : Optional.of(last.get().body());
  }

  private HttpURLConnection open(String url) throws IOException {
    var connection = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(TIMEOUT_MS);
    connection.setRequestProperty("Accept", "*/*");
    // A pooled connection would be stale after the node has been killed.
    connection.setRequestProperty("Connection", "close");
    security.accept(connection);
    return connection;
  }

  private static Response response(HttpURLConnection connection) throws IOException {
    int status = connection.getResponseCode();
    try (InputStream body =
        status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      return new Response(status, body == null ? "" : new String(body.readAllBytes(), UTF_8));
    }
  }
}
