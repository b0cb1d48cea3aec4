package io.milena.network.transport;

import io.milena.security.BoringSsl;
import io.milena.security.CertificateAuthority;
import io.milena.security.NodeTrust;
import io.milena.security.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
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
 * The TLS certificates and options from Kafka's {@code ssl.*} settings. They can be reloaded at any
 * time, which affects new connections and each {@link ClientCertificate}. This class is
 * thread-safe.
 */
public final class TlsContext {
  /** The settings that restrict what a handshake may negotiate. */
  public static final List<String> RESTRICTIONS =
      List.of(SslConfigs.SSL_ENABLED_PROTOCOLS_CONFIG, SslConfigs.SSL_CIPHER_SUITES_CONFIG);

  /** The settings that name a certificate file. */
  private static final List<String> LOCATIONS =
      List.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);

  /** Part of Kafka's error message for a listener that does not trust its own certificate. */
  private static final String OWN_CERTIFICATE_REJECTED = "can't connect to a server SSLEngine";

  /**
   * The ALPN protocol (RFC 7301) that a node offers in its ClientHello, so that a listener without
   * client authentication still requests its certificate.
   */
  private static final String NODE_PROTOCOL = "milena-node";

  /**
   * The entire ALPN extension: type 16, three lengths and the name. The name alone could also be a
   * host name.
   */
  private static final String NODE_OFFER = "\0\20\0\16\0\14\13" + NODE_PROTOCOL;

  private final String listenerName;
  private final Role role;
  private final boolean isNativeWanted;

  /** Decides which peers are nodes. It is used only in the role {@link Role#NODES}. */
  private final NodeTrust trust;

  private volatile Loaded loaded;

  private enum Role {
    CLIENT,
    LISTENER,
    LISTENER_BETWEEN_NODES,
    NODES
  }

  /** The immutable result of loading the settings. */
  private record Loaded(
      Map<String, Object> settings,
      SslFactory factory,
      DefaultSslEngineFactory engines,
      SSLContext context,
      Optional<NativeEngines> nativeEngines,
      KafkaPrincipalBuilder principals,
      Optional<X509TrustManager> clientIssuers) {

    /** Returns an engine of {@link #context} with the parameters that Kafka's factory has set. */
    SSLEngine like(SSLEngine model) {
      if (context.equals(engines.sslContext())) {
        return model;
      }
      SSLEngine engine = context.createSSLEngine(model.getPeerHost(), model.getPeerPort());
      engine.setUseClientMode(model.getUseClientMode());
      engine.setSSLParameters(model.getSSLParameters());
      return engine;
    }
  }

  private TlsContext(String listenerName, Role role, Map<String, String> settings) {
    this(listenerName, role, settings, NodeTrust.ANY);
  }

  private TlsContext(
      String listenerName, Role role, Map<String, String> settings, NodeTrust trust) {
    this.trust = trust;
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
   * Loads the certificates of a listener.
   *
   * @param settings the settings under their Kafka names; those prefixed with {@code
   *     listener.name.NAME.} take precedence
   * @param isBetweenNodes whether this is the inter-node listener, which must trust its own
   *     certificate
   * @throws ConfigException if a setting is invalid; the message names it and contains no secrets
   */
  public static TlsContext ofListener(
      String listenerName, Map<String, String> settings, boolean isBetweenNodes) {
    return new TlsContext(
        listenerName, isBetweenNodes ? Role.LISTENER_BETWEEN_NODES : Role.LISTENER, settings);
  }

  /**
   * Creates the context for mutual TLS between the nodes of a secured cluster. Both sides present a
   * certificate from the cluster's CA. Only nodes have one, so host names are not verified.
   *
   * @param identity a PEM file with this node's key and certificate
   * @param authority a PEM file with the cluster's CA certificate
   * @param restrictions the values of those {@link #RESTRICTIONS} that are set
   * @throws ConfigException if the files are unusable, or if the restrictions exclude every cipher
   *     suite that works with a node's certificate
   */
  public static TlsContext ofNodes(
      Path identity, Path authority, Map<String, String> restrictions) {
    return ofNodes(identity, authority, restrictions, NodeTrust.ANY);
  }

  /** Like {@link #ofNodes(Path, Path, Map)}, but not every certificate from the CA is accepted. */
  public static TlsContext ofNodes(
      Path identity, Path authority, Map<String, String> restrictions, NodeTrust trust) {
    Map<String, String> settings = new HashMap<>(restrictions);
    settings.put("ssl.keystore.location", identity.toString());
    settings.put("ssl.truststore.location", authority.toString());
    return ofNodes(settings, trust);
  }

  /**
   * Like {@link #ofNodes(Path, Path, Map)}, but with a new certificate that exists only in memory,
   * and is valid for as long as the CA is.
   */
  public static TlsContext ofNodes(
      CertificateAuthority authority, Map<String, String> restrictions) {
    Instant from = authority.certificate().getNotBefore().toInstant();
    Instant until = authority.certificate().getNotAfter().toInstant();
    CertificateAuthority.Identity identity =
        authority.issue(
            CertificateAuthority.NODE_NAME,
            List.of("localhost"),
            from,
            Duration.between(from, until));
    Map<String, String> settings = new HashMap<>(restrictions);
    settings.put("ssl.keystore.key", Pem.of(identity.key()));
    settings.put("ssl.keystore.certificate.chain", Pem.of(identity.chain()));
    settings.put("ssl.truststore.certificates", Pem.of(List.of(authority.certificate())));
    return ofNodes(settings, NodeTrust.ANY);
  }

  private static TlsContext ofNodes(Map<String, String> settings, NodeTrust trust) {
    settings.put("ssl.keystore.type", "PEM");
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.client.auth", "required");
    settings.put("ssl.endpoint.identification.algorithm", "");
    settings.put("ssl.allow.san.changes", "true");
    settings.put("ssl.allow.dn.changes", "true");
    TlsContext context = new TlsContext("", Role.NODES, settings, trust);
    context.requireSuiteForNodes();
    return context;
  }

  /** Nodes have EC keys, which need a suite of TLS 1.3 or an ECDHE_ECDSA suite of TLS 1.2. */
  private void requireSuiteForNodes() {
    SSLEngine engine;
    try {
      engine = accepted(InetAddress.getLoopbackAddress());
    } catch (IllegalArgumentException unknown) {
      throw new ConfigException(
          "ssl.enabled.protocols or ssl.cipher.suites is invalid: " + unknown.getMessage());
    }
    List<String> protocols = List.of(engine.getEnabledProtocols());
    for (String suite : engine.getEnabledCipherSuites()) {
      if ((protocols.contains("TLSv1.3") && suite.matches("TLS_(AES|CHACHA20)_.*"))
          || (protocols.contains("TLSv1.2") && suite.startsWith("TLS_ECDHE_ECDSA_"))) {
        return;
      }
    }
    throw new ConfigException(
        "ssl.enabled.protocols and ssl.cipher.suites allow no cipher suite for connections between"
            + " nodes, whose certificates have EC keys: enable TLSv1.3 with one of its suites, or"
            + " TLSv1.2 with a TLS_ECDHE_ECDSA suite");
  }

  /**
   * Returns whether a connection's first record offers the node protocol. The record is searched
   * rather than parsed, which is safe because the handshake rejects any peer that is not a node.
   */
  static boolean isHelloOfNode(ByteBuffer record) {
    return StandardCharsets.ISO_8859_1.decode(record).toString().contains(NODE_OFFER);
  }

  /**
   * Loads a client's truststore and, if it has one, its certificate.
   *
   * @throws ConfigException if a setting is invalid; the message names it and contains no secrets
   */
  public static TlsContext ofClient(Map<String, String> settings) {
    return new TlsContext("", Role.CLIENT, settings);
  }

  /**
   * Reloads the settings and certificate files if they have changed.
   *
   * @return whether anything changed
   * @throws ConfigException if they are invalid, in which case the previous ones remain in use
   */
  public boolean renew(Map<String, String> settings) {
    return takeOver(parse(settings));
  }

  /** Reloads the certificate files if they have changed, and returns whether they had. */
  public boolean renew() {
    return takeOver(loaded.settings());
  }

  private boolean takeOver(Map<String, Object> settings) {
    Optional<Loaded> newest = renewed(settings);
    newest.ifPresent(taken -> loaded = taken);
    return newest.isPresent();
  }

  /**
   * Validates new settings as {@link #renew} would, without applying them.
   *
   * @throws ConfigException if they are invalid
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
    } catch (KafkaException e) {
      throw explained(e, newest);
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
    // An empty value lets a listener unset a store that the other listeners inherit.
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
          trust.equals(NodeTrust.ANY) ? engines.sslContext() : contextOfNodes(engines),
          isNativeWanted ? NativeEngines.of(engines, settings) : Optional.empty(),
          new DefaultKafkaPrincipalBuilder(null, mapper),
          clientIssuers(engines, settings));
    } catch (KafkaException | GeneralSecurityException e) {
      throw explained(e, settings);
    }
  }

  private Optional<X509TrustManager> clientIssuers(
      DefaultSslEngineFactory read, Map<String, Object> settings) throws GeneralSecurityException {
    SSLEngine model = read.createServerSslEngine("", 0);
    if (isOfNodes() || !(model.getNeedClientAuth() || model.getWantClientAuth())) {
      return Optional.empty();
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(
            String.valueOf(settings.get(SslConfigs.SSL_TRUSTMANAGER_ALGORITHM_CONFIG)));
    factory.init(read.truststore());
    return Optional.of((X509TrustManager) factory.getTrustManagers()[0]);
  }

  /** Kafka's factory cannot be given a trust manager. */
  private SSLContext contextOfNodes(DefaultSslEngineFactory read) throws GeneralSecurityException {
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(read.keystore(), null);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        keys.getKeyManagers(), new TrustManager[] {trust.manager(read.truststore())}, null);
    return context;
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
            "%s%s is %s, which is not a readable file: correct the path or the file's permissions"
                .formatted(setting, ofListener(), path));
      }
    }
  }

  private void requireCertificate(Map<String, Object> settings) {
    if (settings.get(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG) == null
        && settings.get(SslConfigs.SSL_KEYSTORE_KEY_CONFIG) == null) {
      throw new ConfigException(
          "listener %s uses TLS (see listeners or milena.http), but there is no certificate for it: repeat the --secure or --config FILE of the last start, or set ssl.keystore.location and ssl.keystore.password, or ssl.keystore.type=PEM with ssl.keystore.key and ssl.keystore.certificate.chain"
              .formatted(listenerName));
    }
  }

  private String ofListener() {
    return listenerName.isEmpty() ? "" : " of listener " + listenerName;
  }

  /** Converts a failure to an exception that gives the root cause and the relevant settings. */
  private ConfigException explained(Exception failure, Map<String, Object> settings) {
    Throwable reason = failure;
    StringBuilder all = new StringBuilder();
    for (Throwable each = failure; each != null; each = each.getCause()) {
      all.append(each.getMessage()).append(" ");
      // Stop at the first JDK exception, because its causes only add detail.
      reason = reason instanceof KafkaException ? each : reason;
    }
    Object trusted = settings.get(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);
    String message = String.valueOf(reason.getMessage());
    // Kafka embeds nested exceptions in its messages, so strip them.
    message = message.replaceFirst("^.*Exception: ", "").replaceFirst(" for configuration .*", "");
    String remedy;
    if (message.contains("does not match")) {
      remedy =
          "the new certificate has a different subject or fewer alternative names: set"
              + " ssl.allow.dn.changes=true or ssl.allow.san.changes=true to allow that";
    } else if (all.indexOf(OWN_CERTIFICATE_REJECTED) >= 0
        || message.contains("certification path")) {
      remedy =
          "nodes connect to each other through this listener, and would not accept its certificate:"
              + " add the issuing CA to ssl.truststore.* first, and on a running node wait a few"
              + " seconds for it to be reloaded";
    } else if (all.indexOf("truststore") >= 0
        || (trusted != null && all.indexOf(trusted + " ") >= 0)) {
      remedy = "check ssl.truststore.location, .password and .type";
    } else {
      remedy = "check ssl.keystore.location, .password and .type, and ssl.key.password";
    }
    ConfigException explained =
        new ConfigException(
            "the certificates%s cannot be used (%s): %s".formatted(ofListener(), message, remedy));
    explained.initCause(failure);
    return explained;
  }

  /** Returns whether this context was created by {@link #ofNodes}. */
  public boolean isOfNodes() {
    return role == Role.NODES;
  }

  /**
   * Returns whether the peer of a connection between nodes may act as a node now. A server must
   * check that after the handshake, and repeatedly while the connection is open.
   */
  public boolean admits(SSLSession session) {
    return trust.admits(session);
  }

  /** Returns whether clients must present a certificate. */
  public boolean requiresCertificates() {
    return "required"
        .equalsIgnoreCase(
            String.valueOf(loaded.settings().get(BrokerSecurityConfigs.SSL_CLIENT_AUTH_CONFIG)));
  }

  /**
   * Returns a BoringSSL engine for an accepted connection, or empty if the JDK's engine must be
   * used.
   */
  Optional<NativeEngine> acceptedNatively() {
    return loaded.nativeEngines().flatMap(NativeEngines::accepted);
  }

  /** Returns a JDK engine for an accepted connection. */
  public SSLEngine accepted(InetAddress peer) {
    Loaded current = loaded;
    return current.like(current.engines().createServerSslEngine(peer.getHostAddress(), 0));
  }

  /**
   * Returns an engine for an outgoing connection.
   *
   * @param host the configured or advertised host name. The server's certificate must match it,
   *     unless {@code ssl.endpoint.identification.algorithm} is empty.
   */
  public SSLEngine connecting(String host, int port) {
    return connecting(loaded, host, port);
  }

  private SSLEngine connecting(Loaded current, String host, int port) {
    Object identification =
        current.settings().get(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG);
    SSLEngine engine =
        current.like(
            current
                .engines()
                .createClientSslEngine(
                    host, port, identification == null ? "" : identification.toString()));
    if (isOfNodes()) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {NODE_PROTOCOL});
      engine.setSSLParameters(parameters);
    }
    return engine;
  }

  /** Returns a factory for HTTPS clients, which verify the host name themselves. */
  public SSLSocketFactory socketFactory() {
    return loaded.context().getSocketFactory();
  }

  /** Performs a blocking client handshake on a connected socket. */
  public Socket connect(Socket connected, String host, int port) throws IOException {
    Loaded current = loaded;
    return handshake(current, connected, connecting(current, host, port), true);
  }

  /** Performs a blocking server handshake on an accepted socket. */
  public Socket accept(Socket accepted) throws IOException {
    return handshake(loaded, accepted, accepted(accepted.getInetAddress()), false);
  }

  /**
   * Wraps an accepted socket without blocking. The handshake starts with its first read or write.
   */
  public Socket acceptLazily(Socket accepted) throws IOException {
    return wrap(loaded, accepted, accepted(accepted.getInetAddress()), false);
  }

  private static Socket handshake(Loaded current, Socket plain, SSLEngine engine, boolean isClient)
      throws IOException {
    SSLSocket socket = wrap(current, plain, engine, isClient);
    socket.startHandshake();
    return socket;
  }

  /** Returns a JDK socket with the parameters of an engine. */
  private static SSLSocket wrap(Loaded current, Socket plain, SSLEngine engine, boolean isClient)
      throws IOException {
    SSLSocket socket =
        (SSLSocket)
            current
                .context()
                .getSocketFactory()
                .createSocket(plain, engine.getPeerHost(), engine.getPeerPort(), true);
    socket.setUseClientMode(isClient);
    socket.setSSLParameters(engine.getSSLParameters());
    return socket;
  }

  /**
   * Returns a context for other TLS clients, such as an HTTP client, with the current certificates.
   */
  public SSLContext sslContext() {
    return loaded.context();
  }

  /**
   * Returns when the first certificate in the key store's chains expires, or empty if the key store
   * has none.
   */
  public Optional<Instant> expiry() {
    return chains().stream()
        .flatMap(List::stream)
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Comparator.naturalOrder());
  }

  /** Returns the subject alternative names of the own certificates, which may be wildcards. */
  public List<String> names() {
    return chains().stream().flatMap(chain -> NodeTrust.names(chain.getFirst()).stream()).toList();
  }

  private List<List<X509Certificate>> chains() {
    KeyStore keys = loaded.engines().keystore();
    try {
      List<List<X509Certificate>> chains = new ArrayList<>();
      for (String alias : keys == null ? List.<String>of() : Collections.list(keys.aliases())) {
        Certificate[] chain = keys.getCertificateChain(alias);
        if (chain != null) {
          chains.add(Stream.of(chain).map(X509Certificate.class::cast).toList());
        }
      }
      return chains;
    } catch (KeyStoreException impossible) {
      throw new IllegalStateException("The key store has been loaded", impossible);
    }
  }

  /** Returns what verifies client certificates, if any are requested. A reload replaces it. */
  Optional<X509TrustManager> clientIssuers() {
    return loaded.clientIssuers();
  }

  /** Returns the principal of the peer's certificate, or {@code User:ANONYMOUS} if it has none. */
  KafkaPrincipal principal(SSLSession session, InetAddress peer) {
    return loaded.principals().build(new SslAuthenticationContext(session, peer, listenerName));
  }
}
