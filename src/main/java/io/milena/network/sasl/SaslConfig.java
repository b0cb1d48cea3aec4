package io.milena.network.sasl;

import io.milena.common.Clock;
import io.milena.security.PrincipalPlugin;
import io.milena.security.ServerPlugins;
import io.milena.security.oidc.OidcSettings;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.JaasUtils;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator;
import org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a listener's SASL settings. As in Kafka, a setting can be overridden for one listener
 * ({@code listener.name.NAME.…}) and for one of its mechanisms ({@code
 * listener.name.NAME.plain.…}).
 */
public final class SaslConfig {

  private static final Logger LOG = LoggerFactory.getLogger(SaslConfig.class);

  private static final String FAILURE_DELAY = "connection.failed.authentication.delay.ms";

  /** How long a session lasts by default if the cluster cannot watch its credential. */
  private static final long EXTERNAL_SESSION_MS = 3_600_000;

  private static final long FAILURE_DELAY_MS_DEFAULT = 100;
  private static final String SERVER_HANDLER =
      BrokerSecurityConfigs.SASL_SERVER_CALLBACK_HANDLER_CLASS_CONFIG;
  private static final String PLAIN = PlainSaslServer.PLAIN_MECHANISM;
  private static final String GSSAPI = SaslConfigs.GSSAPI_MECHANISM;
  private static final String OAUTHBEARER = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;

  /** Kafka's OAuth handlers, which {@link #bearers} replaces. */
  private static final Set<String> OAUTH_HANDLERS =
      Set.of(
          OAuthBearerValidatorCallbackHandler.class.getName(),
          OAuthBearerUnsecuredValidatorCallbackHandler.class.getName());

  /** Kafka's default, GSSAPI, applies only if {@code sasl.kerberos.service.name} is set. */
  private static final String MECHANISMS_DEFAULT = "SCRAM-SHA-256,SCRAM-SHA-512";

  /** The default JAAS entry for OAUTHBEARER. Kafka's classes require one, even without options. */
  static final AppConfigurationEntry BEARERS =
      new AppConfigurationEntry(
          OAuthBearerLoginModule.class.getName(), LoginModuleControlFlag.REQUIRED, Map.of());

  private final ListenerName listener;
  private final Map<String, String> settings;
  private final OidcSettings oidc;
  private final Credentials credentials;
  private final ServerPlugins plugins;

  private SaslConfig(
      ListenerName listener,
      Map<String, String> all,
      OidcSettings oidc,
      Credentials credentials,
      ServerPlugins plugins) {
    this.oidc = oidc;
    this.plugins = plugins;
    this.listener = listener;
    this.settings = ServerPlugins.withOverrides(all, listener.configPrefix());
    this.credentials = credentials;
  }

  /**
   * Creates a listener's authenticator. If an OAuth provider signs the tokens, its keys are
   * fetched.
   *
   * @param listener the listener name
   * @param settings the node's settings, under their Kafka names
   * @throws ConfigException if a setting is invalid or missing; the message contains no secrets
   */
  public static ListenerAuthenticator authenticator(
      String listener,
      Map<String, String> settings,
      OidcSettings oidc,
      Credentials credentials,
      ServerPlugins plugins,
      Clock clock) {
    SaslConfig config =
        new SaslConfig(new ListenerName(listener), settings, oidc, credentials, plugins);
    config.checkApplicable();
    Map<String, Users> users = new LinkedHashMap<>();
    config.mechanisms().forEach(mechanism -> users.put(mechanism, config.users(mechanism)));
    return authenticator(config, users, PrincipalPlugin.of(listener, settings, plugins), clock);
  }

  /**
   * Returns the authentication of HTTP requests. It admits the users that a listener admits: by
   * password those of its PLAIN and SCRAM mechanisms, and by token those of OAUTHBEARER.
   *
   * @param isSasl whether the listener for clients uses SASL; if not, unsigned tokens are rejected
   * @param principals the custom principal builder of the listener for clients, if any
   * @throws ConfigException as {@link #authenticator} does
   */
  public static RequestAuthenticator ofRequests(
      String listener,
      boolean isSasl,
      Map<String, String> settings,
      OidcSettings oidc,
      Credentials credentials,
      ServerPlugins plugins,
      @Nullable PrincipalPlugin principals,
      Clock clock) {
    SaslConfig config =
        new SaslConfig(new ListenerName(listener), settings, oidc, credentials, plugins);
    Map<String, Users> users = new LinkedHashMap<>();
    users.put(PLAIN, config.passwordUsers());
    if (config.mechanisms().contains(OAUTHBEARER) && (isSasl || config.verifiesTokens())) {
      users.put(OAUTHBEARER, config.users(OAUTHBEARER));
    }
    return new RequestAuthenticator(authenticator(config, users, principals, clock));
  }

  private static ListenerAuthenticator authenticator(
      SaslConfig config,
      Map<String, Users> users,
      @Nullable PrincipalPlugin principals,
      Clock clock) {
    List<String> mechanisms = List.copyOf(users.keySet());
    Map<String, Long> sessionMaxMs = new HashMap<>();
    for (String mechanism : mechanisms) {
      sessionMaxMs.put(
          mechanism,
          number(
              config.of(mechanism),
              BrokerSecurityConfigs.CONNECTIONS_MAX_REAUTH_MS_CONFIG,
              config.isExternal(mechanism) ? EXTERNAL_SESSION_MS : 0));
    }
    AuthenticationSettings rules =
        new AuthenticationSettings(
            mechanisms,
            sessionMaxMs,
            number(config.settings, FAILURE_DELAY, FAILURE_DELAY_MS_DEFAULT),
            (int)
                number(
                    config.settings,
                    BrokerSecurityConfigs.SASL_SERVER_MAX_RECEIVE_SIZE_CONFIG,
                    BrokerSecurityConfigs.DEFAULT_SASL_SERVER_MAX_RECEIVE_SIZE));
    return new ListenerAuthenticator(
        rules, users, config.credentials, principals, config.bearerPrincipals(), clock);
  }

  /** An operator who names a principal builder, even Kafka's, has chosen how names are mapped. */
  private BearerPrincipals bearerPrincipals() {
    return mechanisms().contains(OAUTHBEARER)
            && verifiesTokens()
            && settings.getOrDefault(PrincipalPlugin.CONFIG, "").isBlank()
        ? new BearerPrincipals(
            oidc.groupsClaim(),
            credentials,
            Stream.of(settings.getOrDefault("super.users", "").split(";", -1))
                .map(String::strip)
                .collect(Collectors.toSet()))
        : new BearerPrincipals(oidc.groupsClaim(), Credentials.NONE, Set.of());
  }

  /**
   * Returns the authenticator that this node uses for a listener of the cluster that it is joining.
   * After joining, nodes authenticate with the cluster secret.
   *
   * @throws ConfigException if the mechanism is not supported between nodes
   */
  public static PeerAuthenticator ofJoiningNode(
      String listener, Map<String, String> settings, ServerPlugins plugins) {
    SaslConfig config =
        new SaslConfig(
            new ListenerName(listener), settings, OidcSettings.NONE, Credentials.NONE, plugins);
    String mechanism =
        config.settings.getOrDefault(
            BrokerSecurityConfigs.SASL_MECHANISM_INTER_BROKER_PROTOCOL_CONFIG,
            config.mechanisms().contains(GSSAPI)
                ? GSSAPI
                : config.mechanisms().stream()
                    .filter(SaslConfig::isByPassword)
                    .findFirst()
                    .orElse(OAUTHBEARER));
    if (!config.of(mechanism).getOrDefault(PasswordPlugin.CONFIG, "").isBlank()) {
      return config.withPasswordPlugin(mechanism);
    }
    if (mechanism.equals(GSSAPI)) {
      return new PeerAuthenticator(config.kerberosLogin(), config.of(GSSAPI));
    }
    if (mechanism.equals(OAUTHBEARER)) {
      Map<String, String> own = config.of(mechanism);
      Optional.ofNullable(own.get(SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL))
          .ifPresent(SaslConfig::allow);
      return new PeerAuthenticator(
          new OAuthLogin(own, config.jaasOfBearers(), plugins, Clock.system()));
    }
    if (!isByPassword(mechanism)) {
      throw new ConfigException(
          "%s is %s, but nodes can authenticate to each other only with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI"
              .formatted(
                  BrokerSecurityConfigs.SASL_MECHANISM_INTER_BROKER_PROTOCOL_CONFIG, mechanism));
    }
    return peerAuthenticator(mechanism, config.jaas(mechanism), config.jaasName(mechanism));
  }

  /**
   * Returns a client's authenticator, from {@code sasl.mechanism} and {@code sasl.jaas.config}. If
   * the mechanism is unknown or has no credentials, connecting fails.
   *
   * @throws ConfigException if {@code sasl.jaas.config} cannot be parsed
   */
  public static PeerAuthenticator ofClient(Map<String, String> settings) {
    String mechanism = settings.getOrDefault(SaslConfigs.SASL_MECHANISM, GSSAPI);
    String jaas = settings.get(SaslConfigs.SASL_JAAS_CONFIG);
    boolean isKerberos = mechanism.equals(GSSAPI) && (jaas != null || hasJaasFile());
    boolean isOAuth = mechanism.equals(OAUTHBEARER);
    if (!isKerberos && (jaas == null || !(isByPassword(mechanism) || isOAuth))) {
      return new PeerAuthenticator(mechanism, null, null, false, SaslConfigs.SASL_JAAS_CONFIG);
    }
    try {
      JaasContext context =
          JaasContext.loadClientContext(
              jaas == null ? Map.of() : Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)));
      if (isOAuth) {
        return new PeerAuthenticator(
            new OAuthLogin(
                settings, context.configurationEntries(), ServerPlugins.on(""), Clock.system()));
      }
      return isKerberos
          ? new PeerAuthenticator(new KerberosLogin(context), settings)
          : peerAuthenticator(
              mechanism, context.configurationEntries(), SaslConfigs.SASL_JAAS_CONFIG);
    } catch (IllegalArgumentException | SecurityException unreadable) {
      throw unreadable(SaslConfigs.SASL_JAAS_CONFIG);
    }
  }

  private PeerAuthenticator withPasswordPlugin(String mechanism) {
    if (!isByPassword(mechanism)) {
      throw new ConfigException(
          "%s applies only to PLAIN and SCRAM, but nodes authenticate with %s. Remove the setting"
              .formatted(PasswordPlugin.CONFIG, mechanism));
    }
    return new PeerAuthenticator(
        mechanism, new PasswordPlugin(mechanism, of(mechanism), jaas(mechanism), plugins));
  }

  private static PeerAuthenticator peerAuthenticator(
      String mechanism, List<AppConfigurationEntry> jaas, String setting) {
    String user = null;
    String password = null;
    boolean isToken = false;
    for (AppConfigurationEntry entry : jaas) {
      if (entry.getOptions().get("username") instanceof String name
          && entry.getOptions().get("password") instanceof String secret) {
        user = name;
        password = secret;
        isToken =
            Boolean.parseBoolean(
                String.valueOf(entry.getOptions().get(ScramLoginModule.TOKEN_AUTH_CONFIG)));
      }
    }
    return new PeerAuthenticator(mechanism, user, password, isToken, setting);
  }

  private static boolean isByPassword(String mechanism) {
    return mechanism.equals(PlainSaslServer.PLAIN_MECHANISM) || ScramMechanism.isScram(mechanism);
  }

  private List<String> mechanisms() {
    return Stream.of(
            settings
                .getOrDefault(
                    BrokerSecurityConfigs.SASL_ENABLED_MECHANISMS_CONFIG,
                    settings.containsKey(SaslConfigs.SASL_KERBEROS_SERVICE_NAME)
                        ? GSSAPI
                        : MECHANISMS_DEFAULT)
                .split(",", -1))
        .map(String::strip)
        .toList();
  }

  private String jaasName(String mechanism) {
    return settingName(mechanism, SaslConfigs.SASL_JAAS_CONFIG);
  }

  private String settingName(String mechanism, String setting) {
    return listener.configPrefix() + ListenerName.saslMechanismPrefix(mechanism) + setting;
  }

  /** Returns the settings that apply to one mechanism of the listener. */
  private Map<String, String> of(String mechanism) {
    String prefix = ListenerName.saslMechanismPrefix(mechanism);
    Map<String, String> own = new HashMap<>(ServerPlugins.withOverrides(settings, prefix));
    // Kafka's OAuth classes would prefer the prefixed names, whose values are never parsed.
    own.keySet().removeIf(name -> name.startsWith(prefix + "sasl."));
    return own;
  }

  /** Rejects settings that look like they select the clients, but would have no effect. */
  private void checkApplicable() {
    String unprefixed = settings.getOrDefault(SERVER_HANDLER, "").strip();
    if (!unprefixed.isEmpty()
        && !OAUTH_HANDLERS.contains(unprefixed)
        && mechanisms().stream().allMatch(mechanism -> handlerClass(mechanism).isEmpty())) {
      throw new ConfigException(
          "%s applies only with the prefix of a listener and a mechanism: rename it to %s"
              .formatted(SERVER_HANDLER, settingName(mechanisms().getFirst(), SERVER_HANDLER)));
    }
  }

  private static long number(Map<String, String> settings, String name, long otherwise) {
    String value = settings.get(name);
    return value == null ? otherwise : Long.parseLong(value.strip());
  }

  /** Returns whether a mechanism's credentials can end without any sign to this node. */
  private boolean isExternal(String mechanism) {
    return mechanism.equals(GSSAPI)
        || (isByPassword(mechanism) && handlerClass(mechanism).isPresent());
  }

  /** Returns the custom callback handler of a mechanism, which Kafka requires to be prefixed. */
  private Optional<String> handlerClass(String mechanism) {
    return Optional.ofNullable(
            settings.get(ListenerName.saslMechanismPrefix(mechanism) + SERVER_HANDLER))
        .map(String::strip)
        .filter(name ->
            !name.isEmpty() && !(mechanism.equals(OAUTHBEARER) && OAUTH_HANDLERS.contains(name)));
  }

  private Optional<String> validatorClass() {
    return Optional.ofNullable(
            of(OAUTHBEARER).get(SaslConfigs.SASL_OAUTHBEARER_JWT_VALIDATOR_CLASS))
        .map(String::strip)
        .filter(name ->
            !name.isEmpty()
                && !name.equals(DefaultJwtValidator.class.getName())
                && !name.equals(BrokerJwtValidator.class.getName()));
  }

  private boolean verifiesTokens() {
    return oidc.isEnabled()
        || handlerClass(OAUTHBEARER).isPresent()
        || validatorClass().isPresent()
        || !of(OAUTHBEARER)
            .getOrDefault(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL, "")
            .isBlank();
  }

  /** Returns the users of all enabled mechanisms that authenticate with a password. */
  private Users passwordUsers() {
    Map<ScramMechanism, Users> scram = new EnumMap<>(ScramMechanism.class);
    mechanisms().stream()
        .filter(ScramMechanism::isScram)
        .forEach(
            mechanism -> scram.put(ScramMechanism.forMechanismName(mechanism), users(mechanism)));
    Users ofScram = new PlainUsers(Map.of(), scram);
    if (!mechanisms().contains(PLAIN)) {
      return scram.isEmpty()
          ? (_, _) -> "sasl.enabled.mechanisms contains no mechanism with passwords"
          : ofScram;
    }
    Users ofPlain = users(PLAIN);
    // SCRAM comes first, because a custom PLAIN handler may reject unknown users with an exception.
    return (user, callback) ->
        !scram.isEmpty() && ofScram.handleCallback(user, callback) == null
            ? null
            : ofPlain.handleCallback(user, callback);
  }

  private Users plainUsers() {
    List<AppConfigurationEntry> jaas = jaas(PLAIN);
    Map<ScramMechanism, Users> scram = new EnumMap<>(ScramMechanism.class);
    // Kafka admits only the users of the JAAS configuration, and does not start without one.
    if (jaas.isEmpty()) {
      Stream.of(ScramMechanism.values())
          .forEach(mechanism -> scram.put(mechanism, new ScramUsers(mechanism, credentials)));
    }
    return new PlainUsers(passwords(jaas), scram);
  }

  private Users pluginUsers(String mechanism, String className) {
    Map<String, Object> configs = plugins.securityConfigs(of(mechanism));
    List<AppConfigurationEntry> jaas =
        mechanism.equals(OAUTHBEARER) ? jaasOfBearers() : jaas(mechanism);
    return new PluginUsers(
        plugins.create(
            settingName(mechanism, SERVER_HANDLER),
            className,
            AuthenticateCallbackHandler.class,
            handler -> handler.configure(configs, mechanism, jaas)),
        plugins);
  }

  private KerberosLogin kerberosLogin() {
    return new KerberosLogin(
        jaasContext(GSSAPI)
            .orElseThrow(() ->
                new ConfigException(
                    "GSSAPI requires a keytab: set %s, or name a JAAS file with a KafkaServer section in -D%s"
                        .formatted(jaasName(GSSAPI), JaasUtils.JAVA_LOGIN_CONFIG_PARAM))));
  }

  private Users users(String mechanism) {
    Optional<String> custom = handlerClass(mechanism);
    if (mechanism.equals(GSSAPI)) {
      return new KerberosUsers(
          kerberosLogin(), of(GSSAPI), custom.map(name -> pluginUsers(GSSAPI, name)).orElse(null));
    }
    if (custom.isPresent() && (isByPassword(mechanism) || mechanism.equals(OAUTHBEARER))) {
      return pluginUsers(mechanism, custom.get());
    }
    if (mechanism.equals(PLAIN)) {
      return plainUsers();
    }
    if (ScramMechanism.isScram(mechanism)) {
      return new ScramUsers(ScramMechanism.forMechanismName(mechanism), credentials);
    }
    if (mechanism.equals(OAUTHBEARER)) {
      return bearers(plugins.securityConfigs(of(mechanism)));
    }
    throw new ConfigException(
        "%s contains the unsupported mechanism %s: use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI"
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

  /**
   * Returns the JAAS entries from the listener's setting, or else from the JVM's JAAS file. Both
   * are optional.
   */
  private List<AppConfigurationEntry> jaas(String mechanism) {
    return jaasContext(mechanism).map(JaasContext::configurationEntries).orElse(List.of());
  }

  private static boolean hasJaasFile() {
    return System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM) != null;
  }

  private Optional<JaasContext> jaasContext(String mechanism) {
    String name = ListenerName.saslMechanismPrefix(mechanism) + SaslConfigs.SASL_JAAS_CONFIG;
    String text = settings.get(name);
    if (text == null && !hasJaasFile()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          JaasContext.loadServerContext(
              listener, mechanism, text == null ? Map.of() : Map.of(name, new Password(text))));
    } catch (IllegalArgumentException | SecurityException unreadable) {
      throw unreadable(jaasName(mechanism));
    }
  }

  /**
   * Returns a parse error that omits the parser's message, which could contain part of a password.
   */
  private static ConfigException unreadable(String setting) {
    return new ConfigException(
        "%s cannot be parsed: use the format MODULE required NAME=\"VALUE\" NAME=\"VALUE\";"
            .formatted(setting));
  }

  private List<AppConfigurationEntry> jaasOfBearers() {
    List<AppConfigurationEntry> given = jaas(OAUTHBEARER);
    return given.isEmpty() ? List.of(BEARERS) : given;
  }

  private Users bearers(Map<String, Object> values) {
    String mechanism = OAUTHBEARER;
    List<AppConfigurationEntry> jaas = jaasOfBearers();
    Object keys = values.get(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL);
    Optional<String> custom = validatorClass();
    if (custom.isPresent()) {
      allow(String.valueOf(keys));
      return new TokenUsers(
          plugins.create(
              SaslConfigs.SASL_OAUTHBEARER_JWT_VALIDATOR_CLASS,
              custom.get(),
              JwtValidator.class,
              validator -> validator.configure(values, mechanism, jaas)));
    }
    if (keys == null && oidc.isEnabled()) {
      return new TokenUsers(new ProviderTokens(oidc, values, Clock.system()));
    }
    if (keys != null
        || values.get(SaslConfigs.SASL_OAUTHBEARER_JWT_VALIDATOR_CLASS) == BrokerJwtValidator.class
        || values.get(BrokerSecurityConfigs.SASL_SERVER_CALLBACK_HANDLER_CLASS_CONFIG)
            == OAuthBearerValidatorCallbackHandler.class) {
      return new TokenUsers(
          new SignedTokens(
              "%s (%s)".formatted(keys, SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL),
              () -> kafkaValidator(values, jaas),
              Clock.system()));
    }
    if (values.get(SERVER_HANDLER) != OAuthBearerUnsecuredValidatorCallbackHandler.class) {
      throw new ConfigException(
          "listener %s enables OAUTHBEARER, but cannot verify tokens: set %s. To let any client impersonate any user in a development cluster, set %s=%s"
              .formatted(
                  listener.value(),
                  SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL,
                  settingName(mechanism, SERVER_HANDLER),
                  OAuthBearerUnsecuredValidatorCallbackHandler.class.getName()));
    }
    LOG.warn(
        "Listener {} accepts unsigned OAUTHBEARER tokens, so any client can impersonate any user:"
            + " set {} unless this is a development cluster",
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

  /** Returns Kafka's validator of signed tokens, once it has fetched the keys. Blocks. */
  static JwtValidator kafkaValidator(Map<String, Object> values, List<AppConfigurationEntry> jaas) {
    allow(String.valueOf(values.get(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL)));
    JwtValidator validator = new BrokerJwtValidator();
    validator.configure(values, OAUTHBEARER, jaas);
    return validator;
  }

  /**
   * Adds a URL to Kafka's allow list, a system property that protects against client configurations
   * from untrusted users. Here the URL comes from the node's operator.
   */
  static synchronized void allow(String url) {
    String property = BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG;
    String allowed = System.getProperty(property, "");
    if (!List.of(allowed.split(",", -1)).contains(url)) {
      System.setProperty(property, allowed.isEmpty() ? url : allowed + "," + url);
    }
  }
}
