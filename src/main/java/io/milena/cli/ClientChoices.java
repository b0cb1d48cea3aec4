package io.milena.cli;

import java.security.Security;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SecurityConfig;
import org.apache.kafka.common.config.SslConfigs;

/**
 * The client settings that name one of a few choices. Kafka's clients report a wrong one only as a
 * timeout or a crash, and compare some of them by case.
 */
final class ClientChoices {

  private static final List<String> MECHANISMS =
      List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI");

  private ClientChoices() {}

  /**
   * Corrects the case of these settings, and removes the spaces around them.
   *
   * @throws CliException if one has an unknown value that no plugin can provide
   */
  static void normalize(Properties settings) {
    settings.computeIfPresent(
        CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, (_, value) -> value.toString().strip());
    choose(
        settings,
        SaslConfigs.SASL_MECHANISM,
        MECHANISMS,
        SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS);
    for (String name :
        List.of(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, SslConfigs.SSL_KEYSTORE_TYPE_CONFIG)) {
      if (settings.containsKey(name)) {
        choose(settings, name, storeTypes(), SecurityConfig.SECURITY_PROVIDERS_CONFIG);
      }
    }
  }

  private static List<String> storeTypes() {
    Set<String> types = new TreeSet<>(Security.getAlgorithms("KeyStore"));
    types.add("PEM");
    return List.copyOf(types);
  }

  private static void choose(Properties settings, String name, List<String> known, String plugin) {
    String given = settings.getProperty(name, "").strip();
    if (known.contains(given.toUpperCase(Locale.ROOT))) {
      settings.put(name, given.toUpperCase(Locale.ROOT));
    } else if (!given.isEmpty() && !settings.containsKey(plugin)) {
      throw CliException.usage(
          "%s is %s: it must be one of %s".formatted(name, given, String.join(", ", known)));
    }
  }
}
