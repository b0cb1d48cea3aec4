package io.milena.sql.remote;

import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.RegistrySchemas;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.jspecify.annotations.Nullable;

/**
 * The settings for a remote Flink cluster.
 *
 * @param checkpoints the directory that the server shares with the cluster, or null for the default
 * @param restClient the Flink options of the client of the cluster's REST API
 * @param kafkaClient the settings with which jobs reach the nodes. They contain no secret and name
 *     no file, because anyone with access to Flink can read them
 */
public record RemoteSettings(
    String url,
    @Nullable Path checkpoints,
    Map<String, String> restClient,
    Map<String, String> kafkaClient) {

  /** The prefix of all settings of this class. */
  public static final String PREFIX = "flink.";

  private static final String URL = PREFIX + "url";
  private static final String CHECKPOINTS = PREFIX + "checkpoints.dir";
  private static final String TLS_PREFIX = PREFIX + "security.ssl.";
  private static final Pattern URL_FORMAT =
      Pattern.compile("(https?)://([\\w.-]+|\\[[\\p{XDigit}:]+]):(\\d{1,5})/?");

  private static final Set<String> PUBLIC_CLIENT_SETTINGS =
      Set.of(
          CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG,
          CommonClientConfigs.SECURITY_PROTOCOL_CONFIG,
          SaslConfigs.SASL_MECHANISM,
          SslConfigs.SSL_PROTOCOL_CONFIG,
          SslConfigs.SSL_ENABLED_PROTOCOLS_CONFIG,
          SslConfigs.SSL_CIPHER_SUITES_CONFIG,
          SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG);

  /**
   * Validates the settings that begin with {@link #PREFIX}. Returns empty if there are none.
   *
   * @param client the server's own bootstrap servers and credentials
   * @throws ConfigException if a setting is invalid, or if jobs could not reach the nodes
   */
  public static Optional<RemoteSettings> of(Map<String, String> given, Map<String, String> client) {
    if (given.isEmpty()) {
      return Optional.empty();
    }
    String url = given.getOrDefault(URL, "");
    Matcher parts = URL_FORMAT.matcher(url);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new ConfigException(URL, url, "specify Flink's REST API, such as http://flink:8081");
    }
    requireReachableNodes(parts.group(2), client);
    Map<String, String> rest = new HashMap<>();
    rest.put("rest.address", parts.group(2));
    rest.put("rest.port", parts.group(3));
    rest.put("security.ssl.rest.enabled", Boolean.toString(parts.group(1).equals("https")));
    given.forEach((name, value) -> {
      if (name.startsWith(TLS_PREFIX)) {
        rest.put(name.substring(PREFIX.length()), value);
      } else if (!name.equals(URL) && !name.equals(CHECKPOINTS)) {
        throw new ConfigException(
            "'%s' is not a setting of the SQL server: use %s, %s or %s*"
                .formatted(name, URL, CHECKPOINTS, TLS_PREFIX));
      }
    });
    String checkpoints = given.get(CHECKPOINTS);
    if (checkpoints != null && !checkpoints.startsWith("/")) {
      throw new ConfigException(
          CHECKPOINTS,
          checkpoints,
          "specify the absolute path of a shared file system, because object stores are not"
              + " supported");
    }
    return Optional.of(
        new RemoteSettings(
            url, checkpoints == null ? null : Path.of(checkpoints), rest, withoutSecrets(client)));
  }

  private static void requireReachableNodes(String flinkHost, Map<String, String> client) {
    String bootstrap = client.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
    if (!isLoopback(new InetSocketAddress(flinkHost, 0))
        && RegistrySchemas.addresses(bootstrap).stream().allMatch(RemoteSettings::isLoopback)) {
      throw new ConfigException(
          "Flink on %s cannot reach the nodes at %s: specify their public address with --bootstrap"
              .formatted(flinkHost, bootstrap));
    }
  }

  private static boolean isLoopback(InetSocketAddress address) {
    return !address.isUnresolved() && address.getAddress().isLoopbackAddress();
  }

  private static Map<String, String> withoutSecrets(Map<String, String> client) {
    if (client.containsKey(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG)
        || client.containsKey(SslConfigs.SSL_KEYSTORE_KEY_CONFIG)) {
      throw new ConfigException(
          "%s cannot be used with a client certificate, because Flink would need its private key: connect to a listener with SASL"
              .formatted(URL));
    }
    Map<String, String> settings = new HashMap<>(client);
    settings.keySet().retainAll(PUBLIC_CLIENT_SETTINGS);
    String certificates =
        Credentials.protocol(client).endsWith("SSL") ? trustedCertificates(client) : null;
    if (certificates != null) {
      settings.put(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, "PEM");
      settings.put(SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG, certificates);
    }
    return settings;
  }

  /** Returns the trust store in PEM format, or null if it is the JDK's. */
  private static @Nullable String trustedCertificates(Map<String, String> client) {
    String location = client.get(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);
    if (location == null) {
      return client.get(SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG);
    }
    String type = client.getOrDefault(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, "JKS");
    String password = client.get(SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG);
    try (InputStream file = Files.newInputStream(Path.of(location))) {
      StringBuilder pem = new StringBuilder();
      if (type.equals("PEM")) {
        // Only the certificates are copied, because the file can also contain a private key.
        for (Certificate certificate :
            CertificateFactory.getInstance("X.509").generateCertificates(file)) {
          pem.append(toPem(certificate));
        }
      } else {
        KeyStore store = KeyStore.getInstance(type);
        store.load(file, password == null ? null : password.toCharArray());
        for (String alias : Collections.list(store.aliases())) {
          pem.append(toPem(store.getCertificate(alias)));
        }
      }
      return pem.toString();
    } catch (IOException | GeneralSecurityException failure) {
      throw new ConfigException(
          SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG, location, failure.toString());
    }
  }

  private static String toPem(Certificate certificate) throws GeneralSecurityException {
    return "-----BEGIN CERTIFICATE-----\n"
        + Base64.getMimeEncoder().encodeToString(certificate.getEncoded())
        + "\n-----END CERTIFICATE-----\n";
  }

  /** Omits the passwords of the REST client. */
  @Override
  public String toString() {
    return "RemoteSettings[" + url + "]";
  }
}
