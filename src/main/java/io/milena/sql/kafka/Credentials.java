package io.milena.sql.kafka;

import static java.util.stream.Collectors.joining;

import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.sasl.SaslConfig;
import io.milena.network.transport.TlsContext;
import java.io.Serializable;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** Derives the settings of clients that act for a user from the server's own settings. */
public final class Credentials {

  /** The ID and the secret of a delegation token. */
  public record Token(String id, String hmac) implements Serializable {

    /** Omits the secret. */
    @Override
    public String toString() {
      return "Token[" + id + "]";
    }
  }

  private Credentials() {}

  /** Returns the security protocol in upper case. */
  public static String protocol(Map<String, String> settings) {
    return settings
        .getOrDefault(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "PLAINTEXT")
        .toUpperCase(Locale.ROOT);
  }

  /** Creates a client for the APIs that only Milena has. */
  public static PrivateClient privateClient(Map<String, String> settings) {
    String protocol = protocol(settings);
    return PrivateClient.ofNonMember(
        protocol.endsWith("SSL")
            ? new PeerSecurity(TlsContext.ofClient(settings))
            : PeerSecurity.NONE,
        protocol.startsWith("SASL") ? SaslConfig.ofClient(settings) : null);
  }

  /** Returns settings in which a SCRAM password replaces the credentials. */
  public static Map<String, String> withPassword(
      Map<String, String> settings, ScramMechanism mechanism, String user, String password) {
    return withScram(settings, mechanism, Map.of("username", user, "password", password));
  }

  /** Returns settings in which a token replaces the credentials. */
  public static Map<String, String> withToken(Map<String, String> settings, Token token) {
    return withScram(
        settings,
        tokenMechanism(settings),
        Map.of(
            "username",
            token.id(),
            "password",
            token.hmac(),
            ScramLoginModule.TOKEN_AUTH_CONFIG,
            "true"));
  }

  /**
   * Returns settings without a secret, whose clients get a token whenever they authenticate.
   *
   * @param options the JAAS options with which the handler finds the token
   */
  public static Map<String, String> withTokenHandler(
      Map<String, String> settings, Class<?> handler, Map<String, String> options) {
    Map<String, String> replaced = withScram(settings, tokenMechanism(settings), options);
    replaced.put(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS, handler.getName());
    return replaced;
  }

  private static ScramMechanism tokenMechanism(Map<String, String> settings) {
    boolean isSha256 =
        ScramMechanism.SCRAM_SHA_256
            .mechanismName()
            .equals(settings.get(SaslConfigs.SASL_MECHANISM));
    return isSha256 ? ScramMechanism.SCRAM_SHA_256 : ScramMechanism.SCRAM_SHA_512;
  }

  private static Map<String, String> withScram(
      Map<String, String> settings, ScramMechanism mechanism, Map<String, String> options) {
    Map<String, String> replaced = new HashMap<>(settings);
    replaced.keySet().removeIf(name -> name.startsWith("sasl."));
    replaced.put(SaslConfigs.SASL_MECHANISM, mechanism.mechanismName());
    replaced.put(
        SaslConfigs.SASL_JAAS_CONFIG,
        options.entrySet().stream()
            .map(option -> option.getKey() + "=\"" + escape(option.getValue()) + "\"")
            .collect(joining(" ", ScramLoginModule.class.getName() + " required ", ";")));
    return replaced;
  }

  private static String escape(String value) {
    return value
        .replace("\\", "\\\\")
        .replace("\"", "\\\"")
        .replace("\n", "\\n")
        .replace("\r", "\\r");
  }
}
