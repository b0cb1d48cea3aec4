package io.milena.node;

import io.milena.node.settings.HostPort;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.SecuredDefaults;
import java.util.stream.Collectors;

/**
 * The banner that a node prints when it is ready: its addresses, its data directory and commands to
 * try. {@code bin/milena start --daemon} locates it in the node's log by its first line and its
 * last two lines.
 */
public final class Banner {

  private static final String DEFAULT_BOOTSTRAP = "127.0.0.1:" + ListenerSettings.DEFAULT_PORT;

  private Banner() {}

  /**
   * Returns the text of the banner.
   *
   * @param startMs the startup time
   * @param log the file that receives the node's output; empty if it goes to the terminal
   */
  static String of(Node node, long startMs, String log) {
    String listener = node.kafkaAddresses().getFirst().toString();
    String bootstrap = listener.replaceFirst("^(0\\.0\\.0\\.0|\\[::]|localhost):", "127.0.0.1:");
    String option = bootstrap.equals(DEFAULT_BOOTSTRAP) ? "" : " --bootstrap " + bootstrap;
    if (node.isEncrypted() && !node.isSecured()) {
      option += " --command-config client.properties";
    }
    StringBuilder text = new StringBuilder();
    text.append(
        "Milena node %d is ready after %d ms (pid %d)\n"
            .formatted(node.nodeId(), startMs, ProcessHandle.current().pid()));
    text.append("  Kafka  ")
        .append(
            node.kafkaAddresses().stream()
                .map(HostPort::toString)
                .collect(Collectors.joining(", ")))
        .append('\n');
    text.append("  HTTP   ").append(node.httpUrl().orElse("off")).append('\n');
    text.append("  data   ").append(node.dataDirectory().toAbsolutePath()).append('\n');
    if (!log.isEmpty()) {
      text.append("  log    ").append(log).append('\n');
    }
    if (node.isSecured()) {
      text.append(
          clientSettings(bootstrap, SecuredDefaults.directory(node.dataDirectory()).toString()));
    }
    text.append(log.isEmpty() ? "Try, in another terminal:\n" : "Try next:\n");
    text.append("  bin/milena topics create hello --partitions 3").append(option).append('\n');
    text.append("  echo 'hello, world' | bin/milena produce hello").append(option).append('\n');
    text.append("  bin/milena consume hello").append(option).append('\n');
    text.append("Stop it with: ")
        .append(
            log.isEmpty()
                ? "Ctrl-C"
                : "bin/milena stop --data " + node.dataDirectory().toAbsolutePath())
        .append('\n');
    node.httpUrl()
        .map(url -> url.replaceFirst("//(0\\.0\\.0\\.0|\\[[0:]+]):", "//127.0.0.1:"))
        .ifPresent(url -> text.append("Console: ").append(url).append("/console/\n"));
    return text.toString();
  }

  /**
   * Returns the client settings for a secured node. They contain placeholders for the user name and
   * password, because credentials must not appear in a log.
   *
   * @param directory the directory of the certificates
   */
  private static String clientSettings(String bootstrap, String directory) {
    return """
    Clients authenticate over TLS: 'bin/milena users create NAME' adds a user, 'acls add' grants access.
      bin/milena  authenticates as %s automatically, using client.properties in the data directory
      Java        security.protocol=SASL_SSL
                  ssl.truststore.type=PEM  ssl.truststore.location=%s
                  sasl.mechanism=SCRAM-SHA-512  sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="NAME" password="...";
      librdkafka  security.protocol=SASL_SSL
                  ssl.ca.location=%2$s
                  sasl.mechanism=SCRAM-SHA-512  sasl.username=NAME  sasl.password=...
      KafkaJS     brokers: ['%3$s'],
                  ssl: { ca: fs.readFileSync('%2$s') },
                  sasl: { mechanism: 'scram-sha-512', username: 'NAME', password: '...' }
    """
        .formatted(
            SecuredDefaults.ADMINISTRATOR, directory + "/" + SecuredDefaults.TRUSTED, bootstrap);
  }

  /**
   * Returns the messages that various versions of Apache Kafka log when a broker has started. Tools
   * that start a broker in a container, such as Testcontainers, wait for one of them.
   */
  static String kafkaStartupMessages(int nodeId) {
    return "[KafkaServer id=%1$d] started (kafka.server.KafkaServer); [KafkaRaftServer nodeId=%1$d] Kafka Server started; Transitioning from RECOVERY to RUNNING\n"
        .formatted(nodeId);
  }
}
