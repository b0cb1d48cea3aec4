package io.milena.connect.converters;

import static io.milena.connect.converters.ConverterSettings.CLIENT_PREFIX;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.connect.pipeline.Causes;
import io.milena.schema.client.Failover;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests to a schema registry, with authentication, TLS, failover and retries. */
final class RegistryConnection {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int RESPONSE_BYTES_MAX = 16 << 20;
  private static final int MESSAGE_CHARACTERS_MAX = 200;

  /** Error codes for a subject that is read-only and for a registry that is full. */
  private static final List<Integer> REGISTRY_STATE_ERRORS = List.of(42205, 42209);

  private record Endpoint(String url, Optional<String> authorization, @Nullable Tls tls) {}

  private record Tls(SSLSocketFactory sockets, boolean verifiesHostname) {}

  private final ConverterSettings settings;

  private final ClusterRegistry cluster;
  private List<String> urls = List.of();
  private Failover<Endpoint> endpoints = new Failover<>(List.of());

  /**
   * Validates the settings without connecting to the registry.
   *
   * @throws ConfigException if a URL is invalid, or the credentials or TLS files are unusable
   */
  RegistryConnection(ConverterSettings settings, ClusterRegistry cluster) {
    this.settings = settings;
    this.cluster = cluster;
    List<String> given = settings.getList(ConverterSettings.URL);
    use(given.isEmpty() ? cluster.urls() : given);
  }

  private void use(List<String> current) {
    endpoints =
        new Failover<>(current.stream().map(url -> endpoint(url.replaceFirst("/+$", ""))).toList());
    urls = current;
  }

  /** Follows the cluster's own registry to other nodes or ports. Returns whether it has moved. */
  private boolean follow() {
    List<String> current =
        settings.getList(ConverterSettings.URL).isEmpty() ? cluster.rediscover() : urls;
    boolean hasMoved = !Set.copyOf(current).equals(Set.copyOf(urls));
    if (hasMoved) {
      use(current);
    }
    return hasMoved;
  }

  private Endpoint endpoint(String url) {
    URI uri = parse(url);
    String plain = uri.getRawUserInfo() == null ? url : url.replace(uri.getRawUserInfo() + "@", "");
    String origin = uri.getScheme() + "://" + uri.getHost() + ":" + uri.getPort();
    boolean isOwn =
        cluster.urls().stream()
            .anyMatch(own ->
                own.equals(plain) || own.equals(origin.replace("//localhost:", "//127.0.0.1:")));
    boolean isTls = uri.getScheme().equals("https");
    boolean isInherited =
        Stream.of("", CLIENT_PREFIX)
            .anyMatch(prefix ->
                settings
                    .getString(prefix + ConverterSettings.CREDENTIALS_SOURCE)
                    .equals("SASL_INHERIT"));
    // Unless the settings request it, the worker's password goes neither to another registry nor
    // over the network in clear text.
    boolean isTrusted =
        isOwn && (isTls || uri.getHost().matches("localhost|127\\.[\\d.]+|\\[::1]"));
    Optional<String> authorization =
        secret(ConverterSettings.BEARER_TOKEN)
            .map(token -> "Bearer " + token)
            .or(() ->
                secret(ConverterSettings.USER_INFO)
                    .or(() -> secret(CLIENT_PREFIX + ConverterSettings.USER_INFO))
                    .or(() -> Optional.ofNullable(uri.getUserInfo()))
                    .or(() -> isInherited || isTrusted ? cluster.userInfo() : Optional.empty())
                    .map(user -> "Basic " + Base64.getEncoder().encodeToString(Utils.utf8(user))));
    return new Endpoint(
        plain, authorization, isTls ? tls(isOwn ? cluster.workerSettings() : Map.of()) : null);
  }

  private static URI parse(String url) {
    try {
      URI uri = new URI(url);
      if (url.matches("https?://.+") && uri.getHost() != null) {
        return uri;
      }
    } catch (URISyntaxException _) {
      // The exception's message would repeat a password in the URL.
    }
    throw new ConfigException(
        "schema.registry.url must be a list of URLs such as http://127.0.0.1:8080");
  }

  private Optional<String> secret(String name) {
    return Optional.of(settings.getPassword(name).value()).filter(value -> !value.isEmpty());
  }

  /** Uses the converter's TLS settings if it has any, and the given fallback otherwise. */
  private Tls tls(Map<String, String> fallback) {
    Map<String, Object> given = new HashMap<>(settings.originalsWithPrefix(CLIENT_PREFIX));
    given.keySet().removeIf(name -> !name.startsWith("ssl."));
    Map<String, Object> parsed =
        new ConfigDef().withClientSslSupport().parse(given.isEmpty() ? fallback : given);
    try (DefaultSslEngineFactory factory = new DefaultSslEngineFactory()) {
      factory.configure(parsed);
      return new Tls(
          factory.sslContext().getSocketFactory(),
          !"".equals(parsed.get(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG)));
    } catch (KafkaException failure) {
      throw new ConfigException("schema.registry.ssl.*: " + Causes.summary(failure));
    }
  }

  /**
   * Sends a GET request, or a POST request if there is a body.
   *
   * @return the response body; it has an {@code error_code} if the registry does not know or does
   *     not accept the schema
   * @throws RegistryUnavailableError for every other failure
   */
  JsonNode send(String path, @Nullable JsonNode body) {
    for (int retries = settings.getInt(ConverterSettings.RETRIES); ; retries--) {
      try {
        return sendToAny(path, body);
      } catch (IOException failures) {
        if (retries == 0 || Thread.currentThread().isInterrupted()) {
          throw new RegistryUnavailableError(
              urls.isEmpty()
                  ? "schema.registry.url is not set, and the worker finds no node with an HTTP"
                      + " port: set it, or give a node one"
                  : "The schema registry is unavailable at " + failures.getMessage());
        }
      }
      Utils.sleep(settings.getInt(ConverterSettings.RETRY_WAIT));
    }
  }

  private JsonNode sendToAny(String path, @Nullable JsonNode body) throws IOException {
    try {
      return endpoints.send(endpoint -> attempt(endpoint, path, body));
    } catch (IOException failures) {
      if (!follow()) {
        throw failures;
      }
      return endpoints.send(endpoint -> attempt(endpoint, path, body));
    }
  }

  private JsonNode attempt(Endpoint endpoint, String path, @Nullable JsonNode body)
      throws IOException {
    try {
      return send(endpoint, path, body);
    } catch (IOException failure) {
      throw new IOException("%s (%s)".formatted(endpoint.url, Causes.summary(failure)), failure);
    }
  }

  private JsonNode send(Endpoint endpoint, String path, @Nullable JsonNode body)
      throws IOException {
    HttpURLConnection http = open(endpoint, path);
    if (body != null) {
      http.setDoOutput(true);
      http.setRequestProperty("Content-Type", "application/vnd.schemaregistry.v1+json");
      try (OutputStream out = http.getOutputStream()) {
        out.write(body.toString().getBytes(UTF_8));
      }
    }
    int status = http.getResponseCode();
    JsonNode response = read(status < 400 ? http.getInputStream() : http.getErrorStream());
    int code = response.path("error_code").asInt();
    // A bare 404 means that the URL is not that of a registry, not that a schema is unknown.
    boolean isAboutSchema =
        (code > 40400 && code < 40500)
            || (List.of(409, 413, 422).contains(status)
                && code != 0
                && !REGISTRY_STATE_ERRORS.contains(code));
    if ((status == 200 && response.isContainerNode()) || isAboutSchema) {
      return response;
    }
    String message =
        Causes.shortened(
            response.path("message").asText("not a schema registry response"),
            MESSAGE_CHARACTERS_MAX);
    if (status == 401 || status == 403) {
      throw new RegistryUnavailableError(
          "The schema registry at %s denied access (%d: %s). %s"
              .formatted(
                  endpoint.url,
                  status,
                  message,
                  status == 401
                      ? "Set the converter's basic.auth.user.info to USER:PASSWORD"
                      : "Grant the permission with 'bin/milena connect grant FILE' or 'bin/milena"
                          + " acls add'"));
    }
    throw new IOException("HTTP " + status + ": " + message);
  }

  private HttpURLConnection open(Endpoint endpoint, String path) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection) URI.create(endpoint.url + path).toURL().openConnection();
    http.setConnectTimeout(settings.getInt(ConverterSettings.CONNECT_TIMEOUT));
    http.setReadTimeout(settings.getInt(ConverterSettings.READ_TIMEOUT));
    http.setInstanceFollowRedirects(false);
    http.setRequestProperty("Accept", "application/vnd.schemaregistry.v1+json, application/json");
    endpoint.authorization.ifPresent(value -> http.setRequestProperty("Authorization", value));
    if (endpoint.tls != null && http instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(endpoint.tls.sockets);
      if (!endpoint.tls.verifiesHostname) {
        https.setHostnameVerifier((_, _) -> true);
      }
    }
    return http;
  }

  private static JsonNode read(@Nullable InputStream body) throws IOException {
    try (InputStream in = Objects.requireNonNullElseGet(body, InputStream::nullInputStream)) {
      return JSON.readTree(in.readNBytes(RESPONSE_BYTES_MAX));
    } catch (JsonProcessingException _) {
      return JSON.missingNode();
    }
  }
}
