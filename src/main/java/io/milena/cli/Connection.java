package io.milena.cli;

import io.milena.node.certificates.ClientProperties;
import io.milena.wire.PeerSecurity;
import io.milena.wire.PrivateClient;
import io.milena.wire.login.SaslConfig;
import io.milena.wire.transport.ShownCertificates;
import io.milena.wire.transport.TlsContext;
import java.io.IOException;
import java.io.Reader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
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
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say which cluster to talk to and how, and the clients made from them. */
public final class Connection {

  private static final String DEFAULT_BOOTSTRAP = "127.0.0.1:9092";

  private static final String PLAINTEXT = "PLAINTEXT";

  private static final long DEFAULT_TIMEOUT_MS = 15_000;
  private static final Duration CONNECT_PAUSE = Duration.ofMillis(200);

  @Option(
      names = {"-b", "--bootstrap"},
      paramLabel = "HOST:PORT",
      defaultValue = "${env:MILENA_BOOTSTRAP:-" + DEFAULT_BOOTSTRAP + "}",
      description =
          "A broker of the cluster; several with commas. Default: MILENA_BOOTSTRAP, else "
              + DEFAULT_BOOTSTRAP
              + ".")
  private String bootstrap = DEFAULT_BOOTSTRAP;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          "Client properties, for example security.protocol and sasl.jaas.config. Default: those"
              + " that a secured node of this machine has left for its owner.")
  private @Nullable Path commandConfig;

  @Option(
      names = {"-X", "--property"},
      paramLabel = "KEY=VALUE",
      description = "One client property, over those of --command-config. Repeatable.")
  private Map<String, String> properties = new LinkedHashMap<>();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "How long to wait for the cluster's answers. Default: 15s, and not at all where nobody"
              + " listens yet.")
  private @Nullable Duration timeout;

  /** The addresses given, as the clients take them. */
  public String bootstrap() {
    return bootstrap;
  }

  /** The same, one by one. */
  public List<InetSocketAddress> addresses() {
    return parseAll(bootstrap);
  }

  /** Parses a comma-separated list of HOST:PORT. */
  public static List<InetSocketAddress> parseAll(String addresses) {
    return Stream.of(addresses.split(",")).map(each -> parse(each.strip())).toList();
  }

  /** The client properties by which the caller logs in. */
  public Map<String, String> given() {
    return Utils.propsToStringMap(givenProperties(bootstrap));
  }

  /** Points the clients at another cluster than the options say. */
  void bootstrap(String address) {
    bootstrap = address;
  }

  public Duration timeout() {
    return Duration.ofMillis(timeoutMs());
  }

  public Admin admin() {
    return Admin.create(clientProperties(Map.of()));
  }

  /** One that fails with what the cluster answers first, also where it says to ask again. */
  public Admin adminWithoutRetries() {
    return Admin.create(clientProperties(Map.of(CommonClientConfigs.RETRIES_CONFIG, "0")));
  }

  /** Whether a broker answers at an address that the cluster named. */
  public boolean isAnswered(String host, int port, Duration timeout) {
    boolean isPlaintext =
        protocol(givenProperties(bootstrap)) == SecurityProtocol.PLAINTEXT
            && protocol(givenProperties(host + ":" + port)) == SecurityProtocol.PLAINTEXT;
    return BootstrapProbe.fault(new InetSocketAddress(host, port), isPlaintext, timeout).isEmpty();
  }

  /** A producer of bytes; {@code settings} lie under what the user gave with -X and a file. */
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

  /** A consumer of bytes; {@code settings} lie under what the user gave with -X and a file. */
  public KafkaConsumer<byte[], byte[]> consumer(Map<String, String> settings) {
    Map<String, String> withDefaults = new LinkedHashMap<>();
    withDefaults.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    withDefaults.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
    withDefaults.putAll(settings);
    return new KafkaConsumer<>(
        clientProperties(withDefaults), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private Properties clientProperties(Map<String, String> settings) {
    Properties client = new Properties();
    client.put(CommonClientConfigs.CLIENT_ID_CONFIG, "milena-cli");
    client.put(CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, "");
    client.put(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, "false");
    client.put(CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG, Integer.toString(timeoutMs()));
    client.put(CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, Integer.toString(timeoutMs()));
    // A machine that is gone accepts nothing and refuses nothing: the next node is asked after
    // this.
    client.put(CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG, "3000");
    client.putAll(settings);
    Properties given = givenProperties(bootstrap);
    client.putAll(given);
    client.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
    requireReachable(protocol(given) == SecurityProtocol.PLAINTEXT);
    return client;
  }

  /**
   * What the user gave with -X and a file; without a file how one logs in to a secured node of this
   * machine, if there is one at the addresses.
   */
  private Properties givenProperties(String addresses) {
    Properties given = new Properties();
    if (commandConfig != null) {
      given.putAll(load(commandConfig));
    } else {
      ownFile(addresses).ifPresent(file -> given.putAll(known(file)));
    }
    given.putAll(properties);
    return given;
  }

  private static Properties load(Path file) {
    Properties loaded = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      loaded.load(reader);
      return loaded;
    } catch (IOException | IllegalArgumentException e) {
      throw new CliException(
          ExitCode.USAGE, "--command-config: " + Failures.reason(Failures.unwrap(e)), e);
    }
  }

  private static Map<String, String> known(Path file) {
    try {
      return ClientProperties.known(load(file));
    } catch (ConfigException refused) {
      throw new CliException(
          ExitCode.USAGE,
          "%s: %s. To use it all the same, name it with --command-config"
              .formatted(file, refused.getMessage()),
          refused);
    }
  }

  private static Optional<Path> ownFile(String addresses) {
    return DataDirectory.loginAt(parseAll(addresses), Owners.caller());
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

  /** Asks Milena's nodes what stock clients have no request for. */
  public PrivateClient privateClient() {
    return privateClient(given());
  }

  /** Returns a client for private APIs that authenticates with the given client properties. */
  public static PrivateClient privateClient(Map<String, String> given) {
    SecurityProtocol protocol = protocol(given);
    try {
      return PrivateClient.ofStranger(
          isEncrypted(protocol) ? new PeerSecurity(TlsContext.ofClient(given)) : PeerSecurity.NONE,
          protocol == SecurityProtocol.SASL_PLAINTEXT || protocol == SecurityProtocol.SASL_SSL
              ? SaslConfig.ofClient(given)
              : null);
    } catch (ConfigException wrong) {
      throw CliException.usage(String.valueOf(wrong.getMessage()));
    }
  }

  private static boolean isEncrypted(SecurityProtocol protocol) {
    return protocol == SecurityProtocol.SSL || protocol == SecurityProtocol.SASL_SSL;
  }

  /** The authority of the cluster, which it has shown and this machine trusts. */
  X509Certificate authority() {
    Map<String, String> given = given();
    if (!isEncrypted(protocol(given))) {
      throw CliException.usage(
          "the cluster at %s is not a secured one (start --secure): nodes join it without a token"
              .formatted(bootstrap));
    }
    InetSocketAddress address = parse(bootstrap.split(",")[0].strip());
    try (Socket connected = new Socket()) {
      connected.connect(address, timeoutMs());
      connected.setSoTimeout(timeoutMs());
      return ShownCertificates.of(
              TlsContext.ofClient(given)
                  .connect(connected, address.getHostString(), address.getPort()))
          .getLast();
    } catch (IOException | ConfigException failure) {
      throw Failures.failed("see the certificate of " + address, failure);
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
   * Fails where no Kafka listener answers, with what is there instead. Who says how long to wait
   * may be about to start a node where nobody listens.
   */
  public void requireReachable(boolean isPlaintext) {
    long deadlineNanos = System.nanoTime() + timeout().toNanos();
    List<String> reasons;
    do {
      reasons = new ArrayList<>();
      for (String address : bootstrap.split(",")) {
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
        "no broker answers at %s (%s): start one with 'bin/milena start --data DIR' or point --bootstrap at another"
            .formatted(bootstrap, String.join("; ", reasons)));
  }

  /** Whether there is time for another try. */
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
