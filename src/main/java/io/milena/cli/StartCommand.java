package io.milena.cli;

import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Declares the options of {@code start} for help and tab completion. {@link
 * io.milena.node.launch.Launcher} implements the command without picocli, which would delay every
 * start.
 */
@Command(
    name = "start",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Start one or more nodes on this machine, in the foreground or with --daemon.",
      "The first start saves the node's identity and addresses (--kafka, --http, --cluster, --join,"
          + " and -o for node.id, broker.rack, listeners and advertised.listeners) in"
          + " DIR/milena.conf. Later starts need only --data.",
      "--nodes N starts a cluster of N nodes in DIR/node-1 to DIR/node-N, on consecutive ports. You"
          + " can kill and restart them individually: start --data DIR/node-2. Each node's cluster"
          + " settings are in DIR/node-N/milena.conf."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena start                                  # until Ctrl-C",
      "  bin/milena start --data /var/lib/milena --kafka 0.0.0.0:9092 \\",
      "      -o advertised.listeners=PLAINTEXT://broker.example:9092 --daemon",
      "  bin/milena start --nodes 3 --data cluster         # three nodes on this machine",
      "  bin/milena start --join broker.example:9092       # add a node to a running cluster",
      "  bin/milena start --secure                         # authentication, ACLs and TLS",
      "",
      "Environment: MILENA_HEAP (512m), MILENA_OPTS (more JVM flags), MILENA_AOT=off (no",
      "startup cache), MILENA_TOKEN, JAVA_HOME. The JVM's own flags are in config/jvm.options."
    })
@SuppressWarnings("UnusedVariable") // the fields only declare the options
final class StartCommand implements Callable<Integer> {

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Directory for records and metadata. Default: MILENA_DATA, or 'data' in the Milena"
              + " directory.")
  private @Nullable Path data;

  @Option(
      names = "--kafka",
      paramLabel = "HOST:PORT",
      description =
          "Address of the Kafka listener (with --nodes, of the first node). Default:"
              + " 127.0.0.1:9092.")
  private @Nullable String kafka;

  @Option(
      names = "--http",
      paramLabel = "HOST:PORT",
      description =
          "Address of the HTTP listener, or off. Prefix it with https:// for TLS. Default: auto,"
              + " which is 127.0.0.1:8080 or the next free port.")
  private @Nullable String http;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Start a cluster of N nodes on this machine.")
  private @Nullable Integer nodes;

  @Option(
      names = "--join",
      paramLabel = "HOST:PORT",
      description =
          "Join the cluster of the node with this Kafka address. Accepts a comma-separated list; if"
              + " all listed nodes are new, they bootstrap a cluster together. Needed only at the"
              + " first start. Use none to bootstrap a new cluster even if a configuration file"
              + " lists nodes to join.")
  private @Nullable String join;

  @Option(
      names = "--secure",
      description = {
        "Require TLS, authentication and authorization. Creates the certificates and an admin user,"
            + " which bin/milena uses automatically on this machine.",
        "With --join, set the environment variable MILENA_TOKEN to a token that 'bin/milena token'"
            + " created in that cluster."
      })
  private boolean isSecure;

  @Option(
      names = "--cluster",
      paramLabel = "HOST:PORT",
      description = "Address for inter-node traffic. Default: the Kafka port plus 10000.")
  private @Nullable String cluster;

  @Option(
      names = "-o",
      paramLabel = "KEY=VALUE",
      description = "A setting, by its Kafka name. Overrides all files. Repeatable.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Configuration file: HOCON, or a Kafka server.properties, whose log.dirs replaces --data."
              + " Overrides DIR/milena.conf, which overrides config/milena.conf.")
  private @Nullable Path config;

  @Option(
      names = "--daemon",
      description =
          "Run in the background and log to DIR/logs/milena.log. Returns when the node is ready, or"
              + " after it has waited 5 s for other nodes, so that you can start them next.")
  private boolean isDaemon;

  @Option(
      names = "--ready-timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "With --daemon, how long to wait for the node to become ready, including its wait for"
              + " other nodes. The node keeps running after a timeout. Default: 5m, and 5s for"
              + " other nodes.")
  private Duration readyTimeout = Duration.ofMinutes(5);

  @Override
  public Integer call() {
    throw CliException.usage("start a node with the launcher script: bin/milena start");
  }
}
