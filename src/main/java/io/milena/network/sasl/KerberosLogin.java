package io.milena.network.sasl;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosTicket;
import javax.security.auth.login.LoginContext;
import javax.security.auth.login.LoginException;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.JaasUtils;
import org.apache.kafka.common.security.authenticator.AbstractLogin;
import org.jspecify.annotations.Nullable;

/**
 * The Kerberos credentials of a JAAS configuration. It logs in on demand, so unlike Kafka's login
 * it needs no thread that renews tickets. This class is thread-safe.
 */
final class KerberosLogin {

  private final JaasContext jaas;
  private @Nullable Subject subject;

  KerberosLogin(JaasContext jaas) {
    this.jaas = jaas;
  }

  /**
   * Returns the credentials, and first logs in unless they include a valid ticket-granting ticket.
   * Blocks on the KDC.
   */
  synchronized Subject subject() throws SaslException {
    if (subject == null || !hasTicket(subject)) {
      try {
        LoginContext context =
            new LoginContext(
                jaas.name(),
                null,
                new AbstractLogin.DefaultLoginCallbackHandler(),
                jaas.configuration());
        context.login();
        subject = context.getSubject();
      } catch (LoginException failure) {
        throw new SaslException(
            "the Kerberos login failed (%s): check the principal and the keytab in the JAAS configuration, and that the KDC in krb5.conf is reachable"
                .formatted(failure.getMessage()),
            failure);
      }
    }
    return subject;
  }

  private static boolean hasTicket(Subject subject) {
    return subject.getPrivateCredentials(KerberosTicket.class).stream()
        .anyMatch(
            ticket -> ticket.isCurrent() && ticket.getServer().getName().startsWith("krbtgt/"));
  }

  /**
   * Returns the first component of the nodes' principals, such as {@code kafka}.
   *
   * @throws ConfigException if neither the settings nor the JAAS configuration have it
   */
  String serviceName(Map<String, String> settings) {
    String name =
        settings.getOrDefault(
            SaslConfigs.SASL_KERBEROS_SERVICE_NAME,
            JaasContext.configEntryOption(
                jaas.configurationEntries(), JaasUtils.SERVICE_NAME, null));
    if (name == null) {
      throw new ConfigException(
          "GSSAPI requires the service name of the nodes' principals: set %s, for example to kafka"
              .formatted(SaslConfigs.SASL_KERBEROS_SERVICE_NAME));
    }
    return name.strip();
  }

  /**
   * Runs code of the JDK's GSSAPI mechanism, which takes its credentials from the current subject.
   */
  static <T> T callAs(Subject subject, Callable<T> action) throws IOException {
    try {
      return Subject.callAs(subject, action);
    } catch (CompletionException failure) {
      throw failure.getCause() instanceof IOException cause ? cause : new IOException(failure);
    }
  }
}
