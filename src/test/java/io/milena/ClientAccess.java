package io.milena;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.cli.ImplicitClientSettings;
import io.milena.common.files.PemFile;
import io.milena.security.JoinToken;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.utils.Utils;

/**
 * The settings that a client needs to connect to an open or secured cluster over the Kafka protocol
 * or HTTP.
 *
 * @param settings the Java client's {@code bootstrap.servers}, TLS and SASL settings
 */
public record ClientAccess(Map<String, String> settings) {

  /**
   * The backoffs of a producer or consumer that must recover quickly from a fault.
   *
   * <p>The retry backoff must be the shorter one. The Java client opens no connection for a
   * metadata request while another connection attempt is pending, and each failed attempt restarts
   * both backoffs. It could otherwise reconnect to a powered-off leader forever, without requesting
   * metadata from another node.
   */
  public static final Map<String, String> SHORT_BACKOFFS =
      Map.of(
          "retry.backoff.ms", "50",
          "retry.backoff.max.ms", "50",
          "reconnect.backoff.ms", "100",
          "reconnect.backoff.max.ms", "100");

  private static final String LOGIN = "sasl.jaas.config";

  public ClientAccess {
    settings = Map.copyOf(settings);
  }

  /** Returns access to a cluster without authentication. */
  public static ClientAccess open(String bootstrap) {
    return new ClientAccess(Map.of("bootstrap.servers", bootstrap));
  }

  /**
   * Returns the administrator's access from the client properties in a secured node's data
   * directory.
   */
  public static ClientAccess administrator(String bootstrap, Path data) throws IOException {
    return read(data.resolve(ImplicitClientSettings.FILE_NAME))
        .changed("bootstrap.servers", bootstrap);
  }

  /** Reads the settings from a properties file. */
  public static ClientAccess read(Path file) throws IOException {
    return new ClientAccess(Utils.propsToStringMap(Utils.loadProps(file.toString())));
  }

  /**
   * Writes the settings to a properties file for a client in another process, and returns the file.
   */
  public Path write(Path file) throws IOException {
    try (Writer writer = Files.newBufferedWriter(file)) {
      Utils.mkProperties(settings).store(writer, null);
    }
    return file;
  }

  /** Returns access to the same secured cluster as another SCRAM user. */
  public ClientAccess as(String user, String password) {
    return changed(
        LOGIN,
        "%s required username=\"%s\" password=\"%s\";"
            .formatted(ScramLoginModule.class.getName(), user, password));
  }

  private ClientAccess changed(String name, String value) {
    Map<String, String> all = new HashMap<>(settings);
    all.put(name, value);
    return new ClientAccess(all);
  }

  /** Returns these settings merged with the given ones, which take precedence. */
  public Map<String, Object> with(Map<String, ?> own) {
    Map<String, Object> all = new HashMap<>(settings);
    all.putAll(own);
    return all;
  }

  public Admin admin() {
    return Admin.create(with(Map.of()));
  }

  private boolean isSecured() {
    return settings.containsKey(LOGIN);
  }

  public String password() {
    return ofLogin("password");
  }

  private String ofLogin(String option) {
    return settings.get(LOGIN).replaceFirst(".*" + option + "=\"(.*?)\".*", "$1");
  }

  /** Returns the file that holds a secured cluster's CA certificate. */
  public Path trusted() {
    return Path.of(settings.get("ssl.truststore.location"));
  }

  /** Creates the delegation token that a join token is based on. */
  public DelegationToken delegationTokenToJoin(Duration validity) throws Exception {
    try (Admin admin = admin()) {
      return admin
          .createDelegationToken(
              new CreateDelegationTokenOptions()
                  .owner(JoinToken.OWNER)
                  .maxLifetimeMs(validity.toMillis()))
          .delegationToken()
          .get(60, TimeUnit.SECONDS);
    }
  }

  /** Creates a token that lets one node join a secured cluster, like {@code bin/milena token}. */
  public String joinToken(Duration validity) throws Exception {
    DelegationToken created = delegationTokenToJoin(validity);
    return new JoinToken(
            created.tokenInfo().tokenId(),
            JoinToken.secretOf(created.hmac()),
            JoinToken.fingerprint(PemFile.certificates(Files.readString(trusted())).getFirst()))
        .text();
  }

  /** Returns an HTTP client that trusts the cluster's certificates. */
  public HttpClient httpClient() {
    if (!isSecured()) {
      return HttpClient.newHttpClient();
    }
    try (DefaultSslEngineFactory engines = new DefaultSslEngineFactory()) {
      engines.configure(new AdminClientConfig(settings).values());
      return HttpClient.newBuilder().sslContext(engines.sslContext()).build();
    }
  }

  /**
   * Returns a request builder, with credentials if the cluster is secured.
   *
   * @param location HOST:PORT/PATH
   */
  public HttpRequest.Builder request(String location) {
    return isSecured()
        ? HttpRequest.newBuilder(URI.create("https://" + location)).header("Authorization", basic())
        : HttpRequest.newBuilder(URI.create("http://" + location));
  }

  /** Opens a WebSocket, with credentials if the cluster is secured. */
  public CompletableFuture<WebSocket> webSocket(
      HttpClient client, String location, WebSocket.Listener listener) {
    WebSocket.Builder builder = client.newWebSocketBuilder();
    return isSecured()
        ? builder
            .header("Authorization", basic())
            .buildAsync(URI.create("wss://" + location), listener)
        : builder.buildAsync(URI.create("ws://" + location), listener);
  }

  private String basic() {
    String login = ofLogin("username") + ":" + password();
    return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
  }
}
