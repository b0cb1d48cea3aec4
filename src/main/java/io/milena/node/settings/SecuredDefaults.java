package io.milena.node.settings;

import io.milena.security.BoringSsl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What {@code milena.secure} sets of Kafka's settings, where nothing else is said: logins over TLS,
 * by certificates that the node makes itself, and rights by ACLs.
 */
public final class SecuredDefaults {

  /** Setting of a cluster that lets in who logs in, and nodes that were let in by a token. */
  public static final String SECURE = "milena.secure";

  /** Protocol of the listeners. */
  public static final String PROTOCOL = "SASL_SSL";

  /** Who may do everything from the beginning. */
  public static final String ADMINISTRATOR = "admin";

  /** What listeners show: key and certificates. */
  public static final String LISTENER = "listener.pem";

  /** What nodes show each other. */
  public static final String NODE = "node.pem";

  /** Whom they trust: the cluster's authority. */
  public static final String AUTHORITY = "ca.pem";

  /** Whom clients trust at listeners. */
  public static final String TRUSTED = "trusted.pem";

  /** Of the JDK's, those that scanners have nothing to say about: for TLS 1.3, then for 1.2. */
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

  /** Where a node keeps its keys and certificates. */
  public static Path directory(Path dataDirectory) {
    return dataDirectory.toAbsolutePath().normalize().resolve("security");
  }

  /** Adds what is not there. */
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
            // A node gets other names, and owners put certificates of their own in place of ours.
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
   * Whether the node has made its certificates, which it does at its first start.
   *
   * @throws StartupException where nodes would not talk to each other by TLS
   */
  static boolean hasCertificates(Path dataDirectory, ListenerSettings listeners) {
    KafkaListener betweenNodes = listeners.betweenNodes();
    if (!NodeSecurity.isEncrypted(betweenNodes.protocol())) {
      throw StartupException.wrongConfiguration(
          "%s is set, and listener %s would show everybody what nodes tell each other: make it %s://%s in %s, which %s may have"
              .formatted(
                  SECURE,
                  betweenNodes.name(),
                  PROTOCOL,
                  betweenNodes.bind(),
                  ListenerSettings.LISTENERS,
                  dataDirectory + "/milena.conf"));
    }
    return Stream.of(LISTENER, NODE, AUTHORITY)
        .map(directory(dataDirectory)::resolve)
        .allMatch(Files::exists);
  }
}
