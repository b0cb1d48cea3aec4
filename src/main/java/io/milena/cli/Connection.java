package io.milena.cli;

import io.milena.common.files.PropertiesFile;
import io.milena.common.protocol.ClientIds;
import io.milena.network.peer.PrivateClient;
import io.milena.network.sasl.SaslConfig;
import io.milena.network.transport.ServerCertificateChain;
import io.milena.network.transport.TlsContext;
import io.milena.schema.client.RegistryClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options for connecting to a cluster, and a factory for clients that use them. */
public final class Connection {

  private static final String DEFAULT_BOOTSTRAP = "127.0.0.1:9092";

  private static final String PLAINTEXT = "PLAINTEXT";

  private static final long DEFAULT_TIMEOUT_MS = 15_000;
  private static final Duration CONNECT_PAUSE = Duration.ofMillis(200);

  @Option(
      names = {"-b", "--bootstrap"},
      paramLabel = "HOST:PORT",
      description =
          "Comma-separated list of brokers. Default: those of --profile, MILENA_BOOTSTRAP, those of"
              + " the current profile, or "
              + DEFAULT_BOOTSTRAP
              + ".")
  private @Nullable String givenBootstrap;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Use the address and credentials of a profile. See 'profiles'.")
  private @Nullable String givenProfile;

  /** The profile is read once, so that a running command does not switch clusters. */
  private @Nullable Map<String, String> profileProperties;

  private volatile boolean usesLocalCredentials = true;

  /** The result of a search for the client properties of a node on this machine. */
  private record LocalNode(String addresses, Optional<Path> file, long foundNanos) {}

  private @Nullable LocalNode localNode;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          "Client properties file, for example with security.protocol and sasl.jaas.config."
              + " Default: the client.properties of a local secured node that you own.")
  private @Nullable Path commandConfig;

  @Option(
      names = {"-X", "--property"},
      paramLabel = "KEY=VALUE",
      description = "A property of Kafka's Java clients. Overrides --command-config. Repeatable.")
  private Map<String, String> properties = new LinkedHashMap<>();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "How long to wait for the cluster to respond. Default: 15s, but fail immediately if the"
              + " connection is refused.")
  private @Nullable Duration timeout;

  /** The command whose client properties have not been checked yet. */
  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec uncheckedCommand;

  /** Returns the bootstrap addresses in the format of {@code bootstrap.servers}. */
  public String bootstrap() {
    return givenBootstrap != null
        ? givenBootstrap
        : profileProperties()
            .getOrDefault(
                CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG,
                System.getenv().getOrDefault("MILENA_BOOTSTRAP", DEFAULT_BOOTSTRAP));
  }

  /** Returns whether an option or the environment names the cluster. */
  public boolean isSpecified() {
    return givenBootstrap != null
        || givenProfile != null
        || System.getenv("MILENA_BOOTSTRAP") != null;
  }

  /**
   * Returns the profile in effect. The current profile's credentials are never sent to another
   * address.
   */
  public Optional<String> profile() {
    return isSpecified() ? Optional.ofNullable(givenProfile) : Profiles.ofUser().current();
  }

  private synchronized Map<String, String> profileProperties() {
    if (profileProperties == null) {
      profileProperties = profile().map(Profiles.ofUser()::read).orElse(Map.of());
    }
    return profileProperties;
  }

  /** Returns the parsed bootstrap addresses. */
  public List<InetSocketAddress> addresses() {
    return parseAll(bootstrap());
  }

  /** Parses a comma-separated list of HOST:PORT. */
  public static List<InetSocketAddress> parseAll(String addresses) {
    return Stream.of(addresses.split(",")).map(each -> parse(each.strip())).toList();
  }

  /** Returns the caller's client properties, including the credentials. */
  public Map<String, String> userProperties() {
    return Utils.propsToStringMap(givenProperties(bootstrap()));
  }

  /**
   * Withholds the credentials that no option has named, because the command has another address.
   *
   * @param isLoopback whether that address may belong to a local node, whose credentials then apply
   */
  public synchronized void useOtherAddress(boolean isLoopback) {
    usesLocalCredentials = isLoopback || isSpecified();
    if (givenProfile == null) {
      profileProperties = Map.of();
    }
  }

  /** Overrides the bootstrap address from the options. */
  public synchronized void bootstrap(String address) {
    givenBootstrap = address;
    profileProperties = null;
  }

  public Duration timeout() {
    return Duration.ofMillis(timeoutMs());
  }

  public Admin admin() {
    return Admin.create(clientProperties(Map.of()));
  }

  /** Creates an admin client that fails on the first error, even a retriable one. */
  public Admin adminWithoutRetries() {
    return Admin.create(clientProperties(Map.of(CommonClientConfigs.RETRIES_CONFIG, "0")));
  }

  /** Returns whether a broker responds at an address that the cluster advertised. */
  public boolean isReachable(String host, int port, Duration timeout) {
    boolean isPlaintext =
        protocol(givenProperties(bootstrap())) == SecurityProtocol.PLAINTEXT
            && protocol(givenProperties(host + ":" + port)) == SecurityProtocol.PLAINTEXT;
    return BootstrapProbe.fault(new InetSocketAddress(host, port), isPlaintext, timeout).isEmpty();
  }

  /**
   * Creates a byte array producer. The user's -X options and properties file override {@code
   * settings}.
   */
  public KafkaProducer<byte[], byte[]> producer(Map<String, String> settings) {
    Map<String, String> withTimeouts = new LinkedHashMap<>();
    withTimeouts.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, Integer.toString(timeoutMs()));
    withTimeouts.put(
        ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, Integer.toString(Math.max(timeoutMs(), 1_000)));
    withTimeouts.put(
        ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, Integer.toString(Math.max(timeoutMs() / 2, 500)));
    withTimeouts.putAll(settings);
    return new KafkaProducer<>(
        clientProperties(withTimeouts), new ByteArraySerializer(), new ByteArraySerializer());
  }

  /**
   * Creates a byte array consumer. The user's -X options and properties file override {@code
   * settings}.
   */
  public KafkaConsumer<byte[], byte[]> consumer(Map<String, String> settings) {
    Map<String, String> withDefaults = new LinkedHashMap<>();
    withDefaults.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    withDefaults.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
    withDefaults.putAll(settings);
    return new KafkaConsumer<>(
        clientProperties(withDefaults), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /**
   * Returns whether the user has set {@code enable.auto.commit=false}, to read without a commit.
   */
  public boolean disablesCommits() {
    String value =
        givenProperties(bootstrap()).getProperty(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "");
    return value.strip().equalsIgnoreCase("false");
  }

  /**
   * Creates a byte array share consumer. The user's -X options and properties file override {@code
   * settings}.
   */
  public KafkaShareConsumer<byte[], byte[]> shareConsumer(Map<String, String> settings) {
    return new KafkaShareConsumer<>(
        clientProperties(settings), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private Properties clientProperties(Map<String, String> settings) {
    Properties client = new Properties();
    client.put(CommonClientConfigs.CLIENT_ID_CONFIG, ClientIds.CLI);
    client.put(CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, "");
    client.put(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, "false");
    client.put(CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG, Integer.toString(timeoutMs()));
    client.put(CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, Integer.toString(timeoutMs()));
    // A host that is down neither accepts nor rejects connections, so try the next node after this
    // timeout.
    client.put(CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG, "3000");
    // The clients also back off in routine steps, such as the description of a classic group.
    // The backoff doubles with each failure.
    client.put(CommonClientConfigs.RETRY_BACKOFF_MS_CONFIG, "10");
    client.putAll(settings);
    Properties given = givenProperties(bootstrap());
    client.putAll(given);
    client.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrap());
    requireReachable(protocol(given) == SecurityProtocol.PLAINTEXT);
    return client;
  }

  /**
   * Returns the properties from -X and --command-config. Without --command-config, uses the client
   * properties of a local secured node that listens at one of the addresses, if there is one.
   */
  private Properties givenProperties(String addresses) {
    Properties file = commandConfig == null ? new Properties() : load(commandConfig);
    checkPropertyNames(file);
    Properties given = new Properties();
    given.putAll(profileProperties());
    given.remove(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG);
    if (commandConfig != null) {
      override(given, file);
    } else if (usesLocalCredentials
        && !given.containsKey(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG)) {
      localNodeProperties(addresses).ifPresent(local -> given.putAll(known(local)));
    }
    override(given, properties);
    ClientChoices.normalize(given);
    if (protocol(given).name.startsWith("SASL")) {
      requireValidJaas(given.getProperty(SaslConfigs.SASL_JAAS_CONFIG));
    }
    return given;
  }

  /** The error of Kafka's parser would quote a part of the password. */
  private static void requireValidJaas(@Nullable String jaas) {
    if (jaas != null) {
      var _ =
          SaslConfig.ofClient(
              Map.of(SaslConfigs.SASL_MECHANISM, "PLAIN", SaslConfigs.SASL_JAAS_CONFIG, jaas));
    }
  }

  /** Kafka rejects both forms of a trust store together, so either one replaces the other. */
  private static void override(Properties settings, Map<?, ?> overrides) {
    List<String> trustStores =
        List.of(
            SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG,
            SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG);
    if (trustStores.stream().anyMatch(overrides::containsKey)) {
      trustStores.forEach(settings::remove);
    }
    settings.putAll(overrides);
  }

  private synchronized void checkPropertyNames(Properties file) {
    CommandSpec command = uncheckedCommand;
    if (command == null) {
      return;
    }
    properties.keySet().forEach(name -> ClientSettingNames.require(name, command));
    for (String name : file.stringPropertyNames()) {
      ClientSettingNames.warning(name)
          .ifPresent(text -> Output.of(command).warning("--command-config: " + text));
    }
    uncheckedCommand = null;
  }

  private static Properties load(Path file) {
    try {
      return Utils.mkProperties(PropertiesFile.read(file));
    } catch (IOException | IllegalArgumentException e) {
      throw new CliException(
          ExitCode.USAGE, "--command-config: " + Failures.reason(Failures.unwrap(e)), e);
    }
  }

  private static Map<String, String> known(Path file) {
    try {
      return ImplicitClientSettings.known(load(file));
    } catch (ConfigException e) {
      throw new CliException(
          ExitCode.USAGE,
          "%s: %s. To use this file anyway, specify it with --command-config"
              .formatted(file, e.getMessage()),
          e);
    }
  }

  /** A search reads all processes. It is repeated later, because a node may start meanwhile. */
  private synchronized Optional<Path> localNodeProperties(String addresses) {
    LocalNode known = localNode;
    if (known == null
        || !known.addresses().equals(addresses)
        || Progress.since(known.foundNanos()).toSeconds() > 0) {
      Optional<Path> file =
          DataDirectory.clientPropertiesFor(parseAll(addresses), ProcessOwnership.caller());
      known = new LocalNode(addresses, file, System.nanoTime());
      localNode = known;
    }
    return known.file();
  }

  private static SecurityProtocol protocol(Map<?, ?> given) {
    Object set = given.get(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG);
    String name = set == null ? PLAINTEXT : set.toString();
    if (!SecurityProtocol.names().contains(name.toUpperCase(Locale.ROOT))) {
      throw CliException.usage(
          "security.protocol is %s: it must be one of %s"
              .formatted(name, String.join(", ", SecurityProtocol.names())));
    }
    return SecurityProtocol.forName(name);
  }

  /** Returns a client for the Milena-specific APIs that standard Kafka clients do not support. */
  public PrivateClient privateClient() {
    return privateClient(userProperties());
  }

  /** Returns a client for the schema registry of the cluster. */
  public RegistryClient registry() {
    return new RegistryClient(addresses(), this::privateClient, (int) timeout().toMillis());
  }

  /** Returns a client for private APIs that authenticates with the given client properties. */
  public static PrivateClient privateClient(Map<String, String> given) {
    var _ = protocol(given); // It rejects an unknown one.
    try {
      return PrivateClient.ofClientSettings(given);
    } catch (ConfigException wrong) {
      throw CliException.usage(String.valueOf(wrong.getMessage()));
    }
  }

  private static boolean isEncrypted(SecurityProtocol protocol) {
    return protocol == SecurityProtocol.SSL || protocol == SecurityProtocol.SASL_SSL;
  }

  /**
   * Returns the cluster's CA certificate, taken from the verified chain that the broker presents.
   */
  X509Certificate caCertificate() {
    if (!usesTls()) {
      throw CliException.usage(
          "the cluster at %s is not secured (start --secure), so nodes join it without a token"
              .formatted(bootstrap()));
    }
    InetSocketAddress address = parse(bootstrap().split(",")[0].strip());
    try {
      return certificates(address, timeoutMs()).getLast();
    } catch (IOException | ConfigException failure) {
      throw Failures.failed("retrieve the certificate of " + address, failure);
    }
  }

  /** Returns whether the client settings enable TLS. */
  public boolean usesTls() {
    return isEncrypted(protocol(userProperties()));
  }

  /** Returns the verified certificate chain of a TLS listener. */
  public List<X509Certificate> certificates(InetSocketAddress address, int timeoutMs)
      throws IOException {
    TlsContext tls = TlsContext.ofClient(userProperties());
    try (Socket connected = new Socket()) {
      connected.connect(address, timeoutMs);
      connected.setSoTimeout(timeoutMs);
      return ServerCertificateChain.of(
          tls.connect(connected, address.getHostString(), address.getPort()));
    }
  }

  private int timeoutMs() {
    long ms = timeout == null ? DEFAULT_TIMEOUT_MS : timeout.toMillis();
    if (ms == 0) {
      throw CliException.usage("--timeout must be more than 0 seconds");
    }
    return Math.clamp(ms, 1, Integer.MAX_VALUE);
  }

  /**
   * Fails with a diagnosis if no Kafka listener responds. If the user specified --timeout, failed
   * connection attempts are retried for that long, because the node may be about to start.
   */
  public void requireReachable(boolean isPlaintext) {
    long deadlineNanos = System.nanoTime() + timeout().toNanos();
    List<String> reasons;
    do {
      reasons = new ArrayList<>();
      for (String address : bootstrap().split(",")) {
        Optional<String> fault =
            BootstrapProbe.fault(parse(address.strip()), isPlaintext, timeout());
        if (fault.isEmpty()) {
          return;
        }
        reasons.add(fault.get());
      }
    } while (timeout != null
        && reasons.contains(BootstrapProbe.REFUSED)
        && pauseBefore(deadlineNanos));
    throw new CliException(
        ExitCode.UNREACHABLE,
        "no broker is reachable at %s (%s): start one with 'bin/milena start --data DIR' or specify another with --bootstrap"
            .formatted(bootstrap(), String.join("; ", reasons)));
  }

  /** Sleeps briefly, then returns whether there is time for another attempt. */
  private static boolean pauseBefore(long deadlineNanos) {
    try {
      Thread.sleep(CONNECT_PAUSE);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.FAILURE, "interrupted", interrupted);
    }
    return System.nanoTime() - deadlineNanos < 0;
  }

  /** Reads {@code HOST:PORT}, with an IPv6 host in brackets. */
  static InetSocketAddress parse(String address) {
    if (address.contains("://")) {
      throw CliException.usage(
          "--bootstrap: remove %s from '%s', and specify the HOST:PORT of a Kafka listener"
              .formatted(address.replaceFirst("://.*", "://"), address));
    }
    int colon = address.lastIndexOf(':');
    String port = address.substring(colon + 1);
    if (colon <= 0 || !port.matches("\\d{1,5}") || Integer.parseInt(port) > 65_535) {
      throw CliException.usage("--bootstrap: '" + address + "' is not HOST:PORT");
    }
    String host = address.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    return new InetSocketAddress(
        bracketed ? host.substring(1, host.length() - 1) : host, Integer.parseInt(port));
  }
}
