package io.milena.network.sasl;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.kerberos.KerberosKey;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.auth.kerberos.KeyTab;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates clients with Kerberos (GSSAPI). Their tickets are decrypted with the keys in the
 * node's keytab, so only the constructor contacts the KDC.
 */
final class KerberosUsers implements Users {

  private static final String RULES =
      BrokerSecurityConfigs.SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES_CONFIG;

  private final KerberosShortNamer rules;
  private final Subject subject;
  private final KerberosName service;
  private final @Nullable Users plugin;

  /**
   * Logs in as the node's service principal. Blocks.
   *
   * @param settings the settings of the listener and mechanism, without their prefixes
   * @param plugin the custom callback handler, if any
   * @throws ConfigException if a rule is invalid, or the login provides no service key
   */
  KerberosUsers(KerberosLogin login, Map<String, String> settings, @Nullable Users plugin) {
    this.plugin = plugin;
    try {
      // The login comes first, because it may reload the default realm from krb5.conf.
      this.subject = login.subject();
    } catch (SaslException failure) {
      throw new ConfigException(String.valueOf(failure.getMessage()));
    }
    this.service = servicePrincipal(subject);
    this.rules = parseRules(settings.getOrDefault(RULES, "DEFAULT"));
  }

  private static KerberosShortNamer parseRules(String rules) {
    try {
      return KerberosShortNamer.fromUnparsedRules(
          defaultRealm(), Stream.of(rules.split(",")).map(String::strip).toList());
    } catch (IllegalArgumentException invalid) {
      throw new ConfigException(RULES, rules, invalid.getMessage());
    }
  }

  private static String defaultRealm() {
    try {
      return new KerberosPrincipal("any").getRealm();
    } catch (IllegalArgumentException _) {
      return ""; // krb5.conf has no default realm, so the rule DEFAULT matches no principal.
    }
  }

  private static KerberosName servicePrincipal(Subject subject) {
    return subject.getPrincipals(KerberosPrincipal.class).stream()
        .filter(principal ->
            !subject.getPrivateCredentials(KerberosKey.class).isEmpty()
                || subject.getPrivateCredentials(KeyTab.class).stream()
                    .anyMatch(keytab -> keytab.getKeys(principal).length > 0))
        .map(principal -> KerberosName.parse(principal.getName()))
        .findFirst()
        .orElseThrow(() ->
            new ConfigException(
                "the JAAS configuration of GSSAPI provides no service key: use Krb5LoginModule with"
                    + " useKeyTab=true, storeKey=true, and a keyTab that contains the principal"));
  }

  @Override
  public SaslServer createServer(String mechanism, CallbackHandler handler) throws IOException {
    return KerberosLogin.callAs(
        subject,
        () ->
            Sasl.createSaslServer(
                mechanism, service.serviceName(), service.hostName(), Map.of(), handler));
  }

  @Override
  public @Nullable String handleCallback(@Nullable String user, Callback callback)
      throws IOException, UnsupportedCallbackException {
    if (!(callback instanceof AuthorizeCallback request)) {
      throw new UnsupportedCallbackException(callback);
    }
    if (plugin != null) {
      var _ = plugin.handleCallbacks(user, callback);
      return request.isAuthorized() ? null : "the callback handler rejected the principal";
    }
    // As in Kafka, the client is the principal of its ticket, whichever identity it requests.
    request.setAuthorized(true);
    request.setAuthorizedID(request.getAuthenticationID());
    return null;
  }

  @Override
  public String userName(SaslServer server) {
    String principal = server.getAuthorizationID();
    try {
      return rules.shortName(KerberosName.parse(principal));
    } catch (IOException | IllegalArgumentException unmapped) {
      throw new SaslAuthenticationException(
          "Authentication failed: no rule in %s maps %s to a user name"
              .formatted(RULES, SaslExchange.sanitize(principal)),
          unmapped);
    }
  }
}
