package io.milena.node.settings;

import io.milena.security.BoringSsl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The defaults that {@code milena.secure} gives Kafka's settings: SASL authentication over TLS with
 * certificates that the node issues itself, and authorization with ACLs.
 */
public final class SecuredDefaults {

  /** The setting that requires clients to authenticate and new nodes to present a join token. */
  public static final String SECURE = "milena.secure";

  /** The setting for the parent of the directory that holds a node's keys. */
  public static final String KEY_DIRECTORY = "milena.key-directory";

  /** The setting that gives the administrator its initial password again. */
  public static final String RESET_ADMIN = "milena.reset-admin";

  /** The security protocol of the listeners. */
  public static final String PROTOCOL = "SASL_SSL";

  /** The name of the initial super user. */
  public static final String ADMINISTRATOR = "admin";

  /** The file with the key and certificate chain that listeners present to clients. */
  public static final String LISTENER = "listener.pem";

  /** The file with the key and certificate chain that nodes present to each other. */
  public static final String NODE = "node.pem";

  /** The file with the cluster's CA certificate, which nodes trust. */
  public static final String AUTHORITY = "ca.pem";

  /** The file with the CA certificates that clients trust. */
  public static final String TRUSTED = "trusted.pem";

  /** The end of an error message about one of these files. */
  public static final String REMEDY =
      ". If a file is missing or corrupt, copy ca.key, ca.pem and trusted.pem from another node or"
          + " a backup, and move node.pem and listener.pem away, so that the node issues new ones."
          + " If you have installed your own certificate, repeat 'bin/milena certs use'";

  /**
   * The JDK's cipher suites that security scanners do not flag: first for TLS 1.3, then for TLS
   * 1.2.
   */
  private static final String CIPHER_SUITES =
      String.join(
          ",",
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  private SecuredDefaults() {}

  /** Returns the directory of a node's keys and certificates. */
  public static Path directory(Path dataDirectory) {
    return dataDirectory.toAbsolutePath().normalize().resolve("security");
  }

  /** Adds the defaults for all settings that are not set. */
  static void apply(StartOptions options, Map<String, String> kafka) {
    Path directory = directory(options.dataDirectory());
    options.kafka().ifPresent(address -> kafka.put("listeners", PROTOCOL + "://" + address));
    Map.of(
            "listeners",
            PROTOCOL + "://127.0.0.1:" + ListenerSettings.DEFAULT_PORT,
            "ssl.keystore.type",
            "PEM",
            "ssl.keystore.location",
            directory.resolve(LISTENER).toString(),
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.location",
            directory.resolve(TRUSTED).toString(),
            // A node's host names can change, and operators can install their own certificates.
            "ssl.allow.dn.changes",
            "true",
            "ssl.allow.san.changes",
            "true",
            "ssl.cipher.suites",
            CIPHER_SUITES,
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users",
            "User:" + ADMINISTRATOR)
        .forEach(kafka::putIfAbsent);
    kafka.putIfAbsent("ssl.provider", BoringSsl.PROVIDER_NAME);
  }

  /**
   * Returns whether the node has created its certificates, which it does on its first start.
   *
   * @throws StartupException if the inter-node listener does not use TLS
   */
  static boolean hasCertificates(Path dataDirectory, ListenerSettings listeners) {
    KafkaListener betweenNodes = listeners.betweenNodes();
    if (!NodeSecurity.isEncrypted(betweenNodes.protocol())) {
      String remedy =
          betweenNodes.name().equals(betweenNodes.protocol().name)
              ? "replace %s:// with %s:// in %s and %s"
                  .formatted(
                      betweenNodes.name(),
                      PROTOCOL,
                      ListenerSettings.LISTENERS,
                      ListenerSettings.ADVERTISED)
              : "map it to %s in %s".formatted(PROTOCOL, ListenerSettings.PROTOCOLS);
      throw StartupException.wrongConfiguration(
          "%s is set, but listener %s would carry inter-node traffic unencrypted: %s"
              .formatted(SECURE, betweenNodes.name(), remedy));
    }
    return Stream.of(LISTENER, NODE, AUTHORITY)
        .map(directory(dataDirectory)::resolve)
        .allMatch(Files::exists);
  }
}
