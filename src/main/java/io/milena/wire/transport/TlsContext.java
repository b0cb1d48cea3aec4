package io.milena.wire.transport;

import io.milena.security.BoringSsl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.SslAuthenticationContext;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.security.ssl.SslFactory;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * The certificates and rules by which connections are encrypted, from Kafka's settings {@code
 * ssl.*}. They may be replaced at any time, which holds for connections made from then on.
 * Thread-safe.
 */
public final class TlsContext {
  /** Settings of which each names a file of certificates. */
  private static final List<String> LOCATIONS =
      List.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);

  /** What Kafka's code says of a certificate that this very listener does not trust. */
  private static final String OWN_CERTIFICATE_REFUSED = "can't connect to a server SSLEngine";

  /**
   * The protocol that a node offers in its hello (ALPN, RFC 7301), to be asked for its certificate
   * at a listener that asks clients for none.
   */
  private static final String NODE_PROTOCOL = "milena-node";

  /** The whole extension, as a host may have that name, too: type 16, three lengths, the name. */
  private static final String NODE_OFFER = "\0\20\0\16\0\14\13" + NODE_PROTOCOL;

  private final String listenerName;
  private final Role role;
  private final boolean isNativeWanted;
  private volatile Loaded loaded;

  private enum Role {
    CLIENT,
    LISTENER,
    LISTENER_BETWEEN_NODES,
    NODES
  }

  /** What the settings came to; never changed. */
  private record Loaded(
      Map<String, Object> settings,
      SslFactory factory,
      DefaultSslEngineFactory engines,
      Optional<NativeEngines> nativeEngines,
      KafkaPrincipalBuilder principals) {}

  private TlsContext(String listenerName, Role role, Map<String, String> settings) {
    this.listenerName = listenerName;
    this.role = role;
    String provider =
        settings.getOrDefault(
            prefix() + SslConfigs.SSL_PROVIDER_CONFIG,
            settings.get(SslConfigs.SSL_PROVIDER_CONFIG));
    this.isNativeWanted = role != Role.CLIENT && BoringSsl.PROVIDER_NAME.equals(provider);
    this.loaded = load(parse(settings));
  }

  /**
   * Reads the certificates of a listener.
   *
   * @param settings by Kafka's names, of which those that begin with {@code listener.name.NAME.}
   *     win
   * @param isBetweenNodes whether nodes connect to each other by it: then it must trust its own
   *     certificate
   * @throws ConfigException that names the setting that is wrong, and no secret
   */
  public static TlsContext ofListener(
      String listenerName, Map<String, String> settings, boolean isBetweenNodes) {
    return new TlsContext(
        listenerName, isBetweenNodes ? Role.LISTENER_BETWEEN_NODES : Role.LISTENER, settings);
  }

  /**
   * For mutual TLS between the nodes of a secured cluster. Both sides show a certificate of the
   * cluster's authority, which only nodes have: its names do not matter.
   *
   * @param identity this node's key and certificate, in PEM
   * @param authority the cluster's, in PEM
   * @throws ConfigException that says what is wrong with them
   */
  public static TlsContext ofNodes(Path identity, Path authority) {
    return new TlsContext(
        "",
        Role.NODES,
        Map.of(
            "ssl.keystore.type",
            "PEM",
            "ssl.keystore.location",
            identity.toString(),
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.location",
            authority.toString(),
            "ssl.client.auth",
            "required",
            "ssl.endpoint.identification.algorithm",
            "",
            "ssl.allow.san.changes",
            "true"));
  }

  /**
   * Whether the first record of a connection says that a node speaks. It is searched and not
   * parsed: who says so without being one is refused by the handshake.
   */
  static boolean isHelloOfNode(ByteBuffer record) {
    return StandardCharsets.ISO_8859_1.decode(record).toString().contains(NODE_OFFER);
  }

  /**
   * Reads whom a client trusts, and its certificate if it has one.
   *
   * @throws ConfigException that names the setting that is wrong, and no secret
   */
  public static TlsContext ofClient(Map<String, String> settings) {
    return new TlsContext("", Role.CLIENT, settings);
  }

  /**
   * Takes over settings, and files of certificates, that have changed.
   *
   * @return whether anything had
   * @throws ConfigException that says what is wrong with them: what was there holds on
   */
  public boolean renew(Map<String, String> settings) {
    return takeOver(parse(settings));
  }

  /** The same for files alone. */
  public boolean renew() {
    return takeOver(loaded.settings());
  }

  private boolean takeOver(Map<String, Object> settings) {
    Optional<Loaded> newest = renewed(settings);
    newest.ifPresent(taken -> loaded = taken);
    return newest.isPresent();
  }

  /**
   * Tries what {@link #renew} would take over, and changes nothing.
   *
   * @throws ConfigException that says what is wrong with them
   */
  public void check(Map<String, String> settings) {
    var _ = renewed(parse(settings));
  }

  private Optional<Loaded> renewed(Map<String, Object> newest) {
    Loaded current = loaded;
    if (!current.engines().shouldBeRebuilt(newest)) {
      return Optional.empty();
    }
    requireFiles(newest);
    try {
      current.factory().validateReconfiguration(newest);
    } catch (KafkaException refused) {
      throw explained(refused, newest);
    }
    return Optional.of(load(newest));
  }

  private String prefix() {
    return new ListenerName(listenerName).configPrefix();
  }

  private Map<String, Object> parse(Map<String, String> settings) {
    // Other settings may name plugin classes, and are no reason to read certificates again.
    Map<String, String> ofTls = new HashMap<>(settings);
    ofTls
        .keySet()
        .removeIf(name -> !name.startsWith("ssl.") && !name.startsWith(prefix() + "ssl."));
    Map<String, Object> parsed =
        new HashMap<>(
            new AbstractConfig(BrokerSecurityConfigs.CONFIG_DEF, ofTls, false)
                .valuesWithPrefixOverride(prefix()));
    parsed.keySet().removeIf(name -> !name.startsWith("ssl."));
    parsed.remove(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG);
    parsed.remove(SslConfigs.SSL_PROVIDER_CONFIG, BoringSsl.PROVIDER_NAME);
    // A listener may have none where the others have one.
    LOCATIONS.forEach(name -> parsed.remove(name, ""));
    return parsed;
  }

  private Loaded load(Map<String, Object> settings) {
    requireFiles(settings);
    if (role != Role.CLIENT) {
      requireCertificate(settings);
    }
    SslPrincipalMapper mapper = mapper(settings);
    try {
      SslFactory factory =
          new SslFactory(ConnectionMode.SERVER, null, role == Role.LISTENER_BETWEEN_NODES);
      factory.configure(settings);
      DefaultSslEngineFactory engines = (DefaultSslEngineFactory) factory.sslEngineFactory();
      return new Loaded(
          settings,
          factory,
          engines,
          isNativeWanted ? NativeEngines.of(engines, settings) : Optional.empty(),
          new DefaultKafkaPrincipalBuilder(null, mapper));
    } catch (KafkaException | GeneralSecurityException refused) {
      throw explained(refused, settings);
    }
  }

  private static SslPrincipalMapper mapper(Map<String, Object> settings) {
    String name = BrokerSecurityConfigs.SSL_PRINCIPAL_MAPPING_RULES_CONFIG;
    String rules = String.valueOf(settings.get(name));
    try {
      return SslPrincipalMapper.fromRules(rules);
    } catch (IllegalArgumentException wrong) {
      throw new ConfigException(name, rules, wrong.getMessage());
    }
  }

  private void requireFiles(Map<String, Object> settings) {
    for (String setting : LOCATIONS) {
      if (settings.get(setting) instanceof String path && !Files.isReadable(Path.of(path))) {
        throw new ConfigException(
            "%s%s is %s, which is no file that may be read here: correct the path, or its permissions"
                .formatted(setting, ofListener(), path));
      }
    }
  }

  private void requireCertificate(Map<String, Object> settings) {
    if (settings.get(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG) == null
        && settings.get(SslConfigs.SSL_KEYSTORE_KEY_CONFIG) == null) {
      throw new ConfigException(
          "listener %s speaks TLS, as listeners or milena.http says, and there is no certificate for it: set ssl.keystore.location and ssl.keystore.password, or ssl.keystore.type=PEM with ssl.keystore.key and ssl.keystore.certificate.chain"
              .formatted(listenerName));
    }
  }

  private String ofListener() {
    return listenerName.isEmpty() ? "" : " of listener " + listenerName;
  }

  /** Says what is at the bottom of it, and which settings it is about. */
  private ConfigException explained(Exception failure, Map<String, Object> settings) {
    Throwable reason = failure;
    StringBuilder all = new StringBuilder();
    for (Throwable each = failure; each != null; each = each.getCause()) {
      all.append(each.getMessage()).append(" ");
      // Below the JDK's first word there are only details.
      reason = reason instanceof KafkaException ? each : reason;
    }
    Object trusted = settings.get(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);
    String said = String.valueOf(reason.getMessage());
    // Kafka's code has put exceptions into the text of others.
    said = said.replaceFirst("^.*Exception: ", "").replaceFirst(" for configuration .*", "");
    String remedy;
    if (said.contains("does not match")) {
      remedy =
          "the new certificate is of another subject or for fewer names, which"
              + " ssl.allow.dn.changes=true and ssl.allow.san.changes=true allow";
    } else if (all.indexOf(OWN_CERTIFICATE_REFUSED) >= 0 || said.contains("certification path")) {
      remedy =
          "nodes connect to each other by this listener, and would not accept its certificate:"
              + " ssl.truststore.* must have the authority that issued it, at a node that runs some"
              + " seconds before";
    } else if (all.indexOf("truststore") >= 0
        || (trusted != null && all.indexOf(trusted + " ") >= 0)) {
      remedy = "check ssl.truststore.location, .password and .type";
    } else {
      remedy = "check ssl.keystore.location, .password and .type, and ssl.key.password";
    }
    ConfigException explained =
        new ConfigException(
            "the certificates%s cannot be used (%s): %s".formatted(ofListener(), said, remedy));
    explained.initCause(failure);
    return explained;
  }

  /** Whether it was made by {@link #ofNodes}. */
  public boolean isOfNodes() {
    return role == Role.NODES;
  }

  /** Whether only who shows a certificate is let in. */
  public boolean requiresCertificates() {
    return "required"
        .equalsIgnoreCase(
            String.valueOf(loaded.settings().get(BrokerSecurityConfigs.SSL_CLIENT_AUTH_CONFIG)));
  }

  /** For a connection that a listener has accepted, where BoringSSL is to encrypt it. */
  Optional<NativeEngine> acceptedNatively() {
    return loaded.nativeEngines().flatMap(NativeEngines::accepted);
  }

  /** For a connection that a listener has accepted, by the JDK. */
  public SSLEngine accepted(InetAddress peer) {
    return loaded.engines().createServerSslEngine(peer.getHostAddress(), 0);
  }

  /**
   * For a connection to a listener.
   *
   * @param host as it was configured or advertised: its certificate must be for that name, unless
   *     {@code ssl.endpoint.identification.algorithm} is empty
   */
  public SSLEngine connecting(String host, int port) {
    return connecting(loaded, host, port);
  }

  private SSLEngine connecting(Loaded current, String host, int port) {
    Object identification =
        current.settings().get(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG);
    SSLEngine engine =
        current
            .engines()
            .createClientSslEngine(
                host, port, identification == null ? "" : identification.toString());
    if (isOfNodes()) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {NODE_PROTOCOL});
      engine.setSSLParameters(parameters);
    }
    return engine;
  }

  /** The same on a socket, which is connected; blocks. */
  public Socket connect(Socket connected, String host, int port) throws IOException {
    Loaded current = loaded;
    return handshake(current, connected, connecting(current, host, port), true);
  }

  /** For a socket that was accepted; blocks. */
  public Socket accept(Socket accepted) throws IOException {
    return handshake(loaded, accepted, accepted(accepted.getInetAddress()), false);
  }

  /** The engine has the settings, which a socket of the JDK's takes over. */
  private static Socket handshake(Loaded current, Socket plain, SSLEngine engine, boolean isClient)
      throws IOException {
    SSLSocket socket =
        (SSLSocket)
            current
                .engines()
                .sslContext()
                .getSocketFactory()
                .createSocket(plain, engine.getPeerHost(), engine.getPeerPort(), true);
    socket.setUseClientMode(isClient);
    socket.setSSLParameters(engine.getSSLParameters());
    socket.startHandshake();
    return socket;
  }

  /** Who the certificate says the peer is; {@code User:ANONYMOUS} without one. */
  KafkaPrincipal principal(SSLSession session, InetAddress peer) {
    return loaded.principals().build(new SslAuthenticationContext(session, peer, listenerName));
  }
}
