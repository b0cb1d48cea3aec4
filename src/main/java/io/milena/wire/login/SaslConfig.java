package io.milena.wire.login;

import io.milena.common.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.JaasUtils;
import org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The SASL settings of a listener, as Kafka's brokers have them: a setting may be for one listener
 * ({@code listener.name.NAME.…}), and there for one mechanism ({@code listener.name.NAME.plain.…}).
 */
public final class SaslConfig {

  private static final Logger LOG = LoggerFactory.getLogger(SaslConfig.class);

  private static final String FAILURE_DELAY = "connection.failed.authentication.delay.ms";
  private static final long FAILURE_DELAY_MS_DEFAULT = 100;

  /** Kafka's is GSSAPI, which is not here. */
  private static final String MECHANISMS_DEFAULT = "SCRAM-SHA-256,SCRAM-SHA-512";

  /** Kafka's classes want one, with or without options. */
  private static final AppConfigurationEntry BEARERS =
      new AppConfigurationEntry(
          OAuthBearerLoginModule.class.getName(), LoginModuleControlFlag.REQUIRED, Map.of());

  private final ListenerName listener;
  private final Map<String, String> settings;
  private final Credentials credentials;

  private SaslConfig(ListenerName listener, Map<String, String> all, Credentials credentials) {
    this.listener = listener;
    this.settings = withOwn(all, listener.configPrefix());
    this.credentials = credentials;
  }

  /**
   * Reads them. Where tokens are signed by an OAuth provider, its keys are fetched.
   *
   * @param listener its name
   * @param settings of the node, by Kafka's names
   * @throws ConfigException for what is wrong or not there, without secrets
   */
  public static Logins logins(
      String listener, Map<String, String> settings, Credentials credentials, Clock clock) {
    SaslConfig config = new SaslConfig(new ListenerName(listener), settings, credentials);
    return logins(config, config.mechanisms(), clock);
  }

  /**
   * How one logs in with an HTTP request: by the passwords of a listener, and by OAuth tokens if it
   * takes them.
   *
   * @param isSasl whether the listener has logins itself; if not, nobody has chosen tokens without
   *     a signature for it
   * @throws ConfigException as {@link #logins} does
   */
  public static RequestLogins ofRequests(
      String listener,
      boolean isSasl,
      Map<String, String> settings,
      Credentials credentials,
      Clock clock) {
    SaslConfig config = new SaslConfig(new ListenerName(listener), settings, credentials);
    List<String> mechanisms = new ArrayList<>(config.mechanisms());
    mechanisms.retainAll(List.of(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM));
    mechanisms.removeIf(oauth ->
        !isSasl
            && withOwn(config.settings, ListenerName.saslMechanismPrefix(oauth))
                .getOrDefault(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL, "")
                .isBlank());
    mechanisms.add(PlainSaslServer.PLAIN_MECHANISM);
    return new RequestLogins(logins(config, mechanisms, clock));
  }

  private static Logins logins(SaslConfig config, List<String> mechanisms, Clock clock) {
    Map<String, Users> users = new LinkedHashMap<>();
    Map<String, Long> sessionMaxMs = new HashMap<>();
    for (String mechanism : mechanisms) {
      Map<String, String> own =
          withOwn(config.settings, ListenerName.saslMechanismPrefix(mechanism));
      users.put(mechanism, config.users(mechanism, own));
      sessionMaxMs.put(
          mechanism, number(own, BrokerSecurityConfigs.CONNECTIONS_MAX_REAUTH_MS_CONFIG, 0));
    }
    LoginRules rules =
        new LoginRules(
            mechanisms,
            sessionMaxMs,
            number(config.settings, FAILURE_DELAY, FAILURE_DELAY_MS_DEFAULT),
            (int)
                number(
                    config.settings,
                    BrokerSecurityConfigs.SASL_SERVER_MAX_RECEIVE_SIZE_CONFIG,
                    BrokerSecurityConfigs.DEFAULT_SASL_SERVER_MAX_RECEIVE_SIZE));
    return new Logins(rules, users, clock);
  }

  /**
   * How this node logs in to that listener of a cluster that it is to join. Later the nodes know
   * each other by the cluster's secret.
   *
   * @throws ConfigException for a mechanism that nodes don't log in by
   */
  public static PeerLogin ofNewcomer(String listener, Map<String, String> settings) {
    SaslConfig config = new SaslConfig(new ListenerName(listener), settings, Credentials.NONE);
    String mechanism =
        config.settings.getOrDefault(
            BrokerSecurityConfigs.SASL_MECHANISM_INTER_BROKER_PROTOCOL_CONFIG,
            config.mechanisms().stream()
                .filter(SaslConfig::isByPassword)
                .findFirst()
                .orElse(PlainSaslServer.PLAIN_MECHANISM));
    if (!isByPassword(mechanism)) {
      throw new ConfigException(
          "%s is %s: nodes log in to each other by PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"
              .formatted(
                  BrokerSecurityConfigs.SASL_MECHANISM_INTER_BROKER_PROTOCOL_CONFIG, mechanism));
    }
    return login(mechanism, config.jaas(mechanism), config.jaasName(mechanism));
  }

  /**
   * How a client logs in by {@code sasl.mechanism} and {@code sasl.jaas.config}: where that is not
   * by a password, connecting fails.
   *
   * @throws ConfigException where {@code sasl.jaas.config} cannot be read
   */
  public static PeerLogin ofClient(Map<String, String> settings) {
    String mechanism = settings.getOrDefault(SaslConfigs.SASL_MECHANISM, "");
    String jaas = settings.get(SaslConfigs.SASL_JAAS_CONFIG);
    if (jaas == null || !isByPassword(mechanism)) {
      return new PeerLogin(mechanism, null, null, SaslConfigs.SASL_JAAS_CONFIG);
    }
    try {
      return login(
          mechanism,
          JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)))
              .configurationEntries(),
          SaslConfigs.SASL_JAAS_CONFIG);
    } catch (IllegalArgumentException | SecurityException unreadable) {
      throw unreadable(SaslConfigs.SASL_JAAS_CONFIG);
    }
  }

  private static PeerLogin login(
      String mechanism, List<AppConfigurationEntry> jaas, String setting) {
    String user = null;
    String password = null;
    for (AppConfigurationEntry entry : jaas) {
      if (entry.getOptions().get("username") instanceof String name
          && entry.getOptions().get("password") instanceof String secret) {
        user = name;
        password = secret;
      }
    }
    return new PeerLogin(mechanism, user, password, setting);
  }

  private static boolean isByPassword(String mechanism) {
    return mechanism.equals(PlainSaslServer.PLAIN_MECHANISM) || ScramMechanism.isScram(mechanism);
  }

  private List<String> mechanisms() {
    return Stream.of(
            settings
                .getOrDefault(
                    BrokerSecurityConfigs.SASL_ENABLED_MECHANISMS_CONFIG, MECHANISMS_DEFAULT)
                .split(",", -1))
        .map(String::strip)
        .toList();
  }

  private String jaasName(String mechanism) {
    return listener.configPrefix()
        + ListenerName.saslMechanismPrefix(mechanism)
        + SaslConfigs.SASL_JAAS_CONFIG;
  }

  /** With what is set under a prefix in place of what is set without it. */
  private static Map<String, String> withOwn(Map<String, String> all, String prefix) {
    Map<String, String> merged = new HashMap<>(all);
    all.forEach((name, value) -> {
      if (name.startsWith(prefix)) {
        merged.put(name.substring(prefix.length()), value);
      }
    });
    return merged;
  }

  private static long number(Map<String, String> settings, String name, long otherwise) {
    String value = settings.get(name);
    return value == null ? otherwise : Long.parseLong(value.strip());
  }

  private Users users(String mechanism, Map<String, String> own) {
    if (mechanism.equals(PlainSaslServer.PLAIN_MECHANISM)) {
      return new PlainUsers(passwords(jaas(mechanism)), credentials);
    }
    if (ScramMechanism.isScram(mechanism)) {
      return new ScramUsers(ScramMechanism.forMechanismName(mechanism), credentials);
    }
    if (mechanism.equals(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM)) {
      return bearers(BrokerSecurityConfigs.CONFIG_DEF.parse(own));
    }
    throw new ConfigException(
        "%s has %s: choose of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER (there is no Kerberos)"
            .formatted(BrokerSecurityConfigs.SASL_ENABLED_MECHANISMS_CONFIG, mechanism));
  }

  private static Map<String, String> passwords(List<AppConfigurationEntry> jaas) {
    String prefix = "user_";
    Map<String, String> passwords = new HashMap<>();
    for (AppConfigurationEntry entry : jaas) {
      if (entry.getLoginModuleName().equals(PlainLoginModule.class.getName())) {
        entry
            .getOptions()
            .forEach((name, value) -> {
              if (name.startsWith(prefix)) {
                passwords.put(name.substring(prefix.length()), String.valueOf(value));
              }
            });
      }
    }
    return passwords;
  }

  /** Of a listener's own setting, else of the JVM's JAAS file; neither need be there. */
  private List<AppConfigurationEntry> jaas(String mechanism) {
    String name = ListenerName.saslMechanismPrefix(mechanism) + SaslConfigs.SASL_JAAS_CONFIG;
    String text = settings.get(name);
    if (text == null && System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM) == null) {
      return List.of();
    }
    try {
      return JaasContext.loadServerContext(
              listener, mechanism, text == null ? Map.of() : Map.of(name, new Password(text)))
          .configurationEntries();
    } catch (IllegalArgumentException | SecurityException unreadable) {
      throw unreadable(jaasName(mechanism));
    }
  }

  /** Without what it says, which may be a part of a password. */
  private static ConfigException unreadable(String setting) {
    return new ConfigException(
        "%s cannot be read: write it as MODULE required NAME=\"VALUE\" NAME=\"VALUE\";"
            .formatted(setting));
  }

  private Users bearers(Map<String, Object> values) {
    String mechanism = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;
    List<AppConfigurationEntry> given = jaas(mechanism);
    List<AppConfigurationEntry> jaas = given.isEmpty() ? List.of(BEARERS) : given;
    Object keys = values.get(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL);
    if (keys != null
        || values.get(BrokerSecurityConfigs.SASL_SERVER_CALLBACK_HANDLER_CLASS_CONFIG)
            == OAuthBearerValidatorCallbackHandler.class) {
      allow(String.valueOf(keys));
      BrokerJwtValidator validator = new BrokerJwtValidator();
      try {
        validator.configure(values, mechanism, jaas);
      } catch (ConfigException wrong) {
        throw wrong;
      } catch (KafkaException unreachable) {
        throw new ConfigException(
            "the keys of %s, which %s names, cannot be had: %s"
                .formatted(
                    keys,
                    SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL,
                    unreachable.getCause() == null ? unreachable : unreachable.getCause()));
      }
      return new TokenUsers(validator);
    }
    LOG.warn(
        "Listener {} lets in whoever says who they are, as it takes OAUTHBEARER tokens that nobody"
            + " has signed: set {}, unless this is for development",
        listener.value(),
        SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL);
    OAuthBearerUnsecuredValidatorCallbackHandler unsigned =
        new OAuthBearerUnsecuredValidatorCallbackHandler();
    unsigned.configure(values, mechanism, jaas);
    return (_, callback) -> {
      unsigned.handle(new Callback[] {callback});
      return null;
    };
  }

  /**
   * Kafka wants each address named in a property of the JVM, against clients of others' making that
   * configure themselves. Here who runs the node has just named it.
   */
  private static void allow(String url) {
    String property = BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG;
    String allowed = System.getProperty(property, "");
    if (!List.of(allowed.split(",", -1)).contains(url)) {
      System.setProperty(property, allowed.isEmpty() ? url : allowed + "," + url);
    }
  }
}
