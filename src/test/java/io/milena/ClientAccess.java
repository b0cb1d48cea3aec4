package io.milena;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.node.certificates.ClientProperties;
import io.milena.security.JoinToken;
import io.milena.security.Pem;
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
 * What a client must know to get into a cluster, open or secured, by Kafka's protocol and by HTTP.
 *
 * @param settings of the Java client: {@code bootstrap.servers}, and those of TLS and of a login
 */
public record ClientAccess(Map<String, String> settings) {

  private static final String LOGIN = "sasl.jaas.config";

  public ClientAccess {
    settings = Map.copyOf(settings);
  }

  /** To a cluster that lets everybody in. */
  public static ClientAccess open(String bootstrap) {
    return new ClientAccess(Map.of("bootstrap.servers", bootstrap));
  }

  /** By what a secured node has left in its data directory. */
  public static ClientAccess administrator(String bootstrap, Path data) throws IOException {
    return read(data.resolve(ClientProperties.NAME)).changed("bootstrap.servers", bootstrap);
  }

  /** From a file of properties. */
  public static ClientAccess read(Path file) throws IOException {
    return new ClientAccess(Utils.propsToStringMap(Utils.loadProps(file.toString())));
  }

  /** Writes a file of properties, for a client in another process, and returns it. */
  public Path write(Path file) throws IOException {
    try (Writer writer = Files.newBufferedWriter(file)) {
      Utils.mkProperties(settings).store(writer, null);
    }
    return file;
  }

  /** To the same secured cluster, for another user of SCRAM. */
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

  /** All settings of a client, of which its own win. */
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

  /** The file with the certificate of a secured cluster's authority. */
  public Path trusted() {
    return Path.of(settings.get("ssl.truststore.location"));
  }

  /** What a token to join is made of. */
  public DelegationToken delegationTokenToJoin(Duration life) throws Exception {
    try (Admin admin = admin()) {
      return admin
          .createDelegationToken(
              new CreateDelegationTokenOptions()
                  .owner(JoinToken.OWNER)
                  .maxLifetimeMs(life.toMillis()))
          .delegationToken()
          .get(60, TimeUnit.SECONDS);
    }
  }

  /** Lets one more node into a secured cluster, as that of {@code bin/milena token} does. */
  public String joinToken(Duration life) throws Exception {
    DelegationToken made = delegationTokenToJoin(life);
    return new JoinToken(
            made.tokenInfo().tokenId(),
            JoinToken.secretOf(made.hmac()),
            JoinToken.fingerprint(Pem.certificates(Files.readString(trusted())).getFirst()))
        .text();
  }

  /** One that trusts the cluster's certificates. */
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
   * A request with the login, if there is one.
   *
   * @param location HOST:PORT/PATH
   */
  public HttpRequest.Builder request(String location) {
    return isSecured()
        ? HttpRequest.newBuilder(URI.create("https://" + location)).header("Authorization", basic())
        : HttpRequest.newBuilder(URI.create("http://" + location));
  }

  /** Opens a WebSocket likewise. */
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
