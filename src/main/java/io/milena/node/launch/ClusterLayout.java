package io.milena.node.launch;

import com.typesafe.config.ConfigUtil;
import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.StartOptions;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The directories, addresses and settings of a local cluster. Node N uses {@code DIR/node-N}, and
 * the ports of the nodes are consecutive. Each node's settings are in its own {@code milena.conf},
 * so that it can be restarted individually. That file lists the other nodes, so a node with an
 * emptied directory rejoins them.
 *
 * @param firstAddress the Kafka address of node 1
 * @param isNew whether no node has been started yet, so that node 1 bootstraps the cluster
 */
record ClusterLayout(
    Path root, StartArguments start, String firstAddress, boolean isSecured, boolean isNew) {

  private static final int FIRST_HTTP_PORT = 8080;
  private static final Pattern LISTENER =
      Pattern.compile("(?m)^listeners = \"[^:]*://(.*:\\d+)\"$");
  private static final Pattern SECURED = Pattern.compile("(?m)^milena\\.secure = \"?true");

  /** Checks and creates the cluster's directory, and reads the settings of earlier starts. */
  static ClusterLayout open(StartArguments start) throws IOException {
    Path path = start.data().orElseGet(DataDirectory::defaultPath);
    DataDirectories.checkOwnership(path, start);
    for (Path node : existingNodes(path)) {
      DataDirectories.checkOwnership(node, start);
    }
    if (Files.isDirectory(path.resolve("metadata"))) {
      throw CliException.usage(
          "%s is the data directory of a single node: specify another directory for the cluster with --data"
              .formatted(path));
    }
    Path root = DataDirectories.create(path).path();
    Optional<String> firstAddress = start.kafka();
    boolean isSecured = start.isSecure();
    boolean isNew = true;
    for (Path node : existingNodes(root)) {
      String suffix = node.getFileName().toString().substring("node-".length());
      if (!suffix.matches("\\d{1,9}")) {
        continue;
      }
      int number = Integer.parseInt(suffix);
      if (number > start.nodes()) {
        throw CliException.usage(
            "%1$s contains node %2$d: start all nodes with --nodes %2$d, or one node with --data %3$s"
                .formatted(root, number, node));
      }
      Path file = node.resolve("milena.conf");
      String settings = Files.exists(file) ? Files.readString(file) : "";
      Matcher listener = LISTENER.matcher(settings);
      if (firstAddress.isEmpty() && listener.find()) {
        firstAddress = Optional.of(addToPort(listener.group(1), 1 - number));
      }
      isSecured |= SECURED.matcher(settings).find();
      isNew &= !hasStarted(node);
    }
    return new ClusterLayout(root, start, firstAddress.orElse("127.0.0.1:9092"), isSecured, isNew);
  }

  DataDirectory node(int number) {
    return new DataDirectory(root.resolve("node-" + number));
  }

  Path settingsFile(int number) {
    return node(number).path().resolve("milena.conf");
  }

  /** Returns whether a node is about to join a secured cluster for the first time. */
  boolean needsToken(int number) {
    return isSecured && !hasStarted(node(number).path()) && !bootstraps(number);
  }

  /** Returns the command-line options of a node. */
  List<String> options(int number) {
    List<String> options = new ArrayList<>();
    if (start.kafka().isPresent()) {
      options.addAll(List.of("--kafka", address(number)));
    }
    if (bootstraps(number)) {
      options.addAll(List.of("--join", "none"));
    } else if (start.kafka().isPresent() && start.nodes() > 1) {
      options.addAll(List.of("--join", peers(number)));
    }
    start.http().ifPresent(http -> options.addAll(List.of("--http", addToPort(http, number - 1))));
    start
        .cluster()
        .ifPresent(first -> options.addAll(List.of("--cluster", addToPort(first, number - 1))));
    options.addAll(start.nodeArguments());
    return options;
  }

  /** Creates or updates a node's settings file, and returns whether it was created. */
  boolean writeSettings(int number) throws IOException {
    Path file = settingsFile(number);
    String join = start.nodes() > 1 ? "milena.cluster.join = \"" + peers(number) + "\"\n" : "";
    if (Files.exists(file)) {
      if (!join.isEmpty() && !Files.readString(file).contains("join")) { // it was the only node
        Files.writeString(file, join, StandardOpenOption.APPEND);
      }
      return false;
    }
    StringJoiner lines = new StringJoiner("\n", "", "\n");
    lines.add(
        "# Written by 'bin/milena start --nodes %d'. You can edit this file. It overrides config/milena.conf, and the command line overrides it."
            .formatted(start.nodes()));
    lines.add("node.id = " + number);
    if (isSecured) {
      lines.add("milena.secure = true");
    }
    lines.add(
        "listeners = \"%s://%s\"".formatted(isSecured ? "SASL_SSL" : "PLAINTEXT", address(number)));
    if (start.nodes() >= 3) { // A smaller cluster raises its defaults as it grows.
      lines.add("default.replication.factor = 3");
      lines.add("min.insync.replicas = 2");
    }
    start
        .http()
        .ifPresent(http -> lines.add("milena.http = \"" + addToPort(http, number - 1) + "\""));
    if (start.cluster().isPresent()) {
      HostPort own = HostPort.parse("--cluster", addToPort(start.cluster().get(), number - 1));
      lines.add("milena.cluster.host = \"" + own.host() + "\"");
      lines.add("milena.cluster.port = " + own.port());
    }
    if (start.http().orElse("auto").equals("auto")) {
      lines.add("milena.http-port.first-port = " + (FIRST_HTTP_PORT + number - 1));
    }
    StartOptions.parse(start.nodeArguments().toArray(String[]::new))
        .savedTierSettings()
        .forEach((name, value) -> lines.add(name + " = " + ConfigUtil.quoteString(value)));
    Files.writeString(file, lines + join);
    return true;
  }

  private boolean bootstraps(int number) {
    return isNew && number == 1;
  }

  private String address(int number) {
    return addToPort(firstAddress, number - 1);
  }

  private String peers(int number) {
    StringJoiner addresses = new StringJoiner(",");
    for (int peer = 1; peer <= start.nodes(); peer++) {
      if (peer != number) {
        addresses.add(address(peer));
      }
    }
    return addresses.toString();
  }

  /** Adds to the port of an address. Port 0 and the keywords {@code off} and {@code auto} stay. */
  private static String addToPort(String address, int increment) {
    int colon = address.lastIndexOf(':');
    int port = colon < 0 ? 0 : Integer.parseInt(address.substring(colon + 1));
    return port == 0 ? address : address.substring(0, colon + 1) + (port + increment);
  }

  private static boolean hasStarted(Path node) {
    return Files.exists(node.resolve("partitions/meta.properties"));
  }

  private static List<Path> existingNodes(Path root) throws IOException {
    List<Path> nodes = new ArrayList<>();
    if (Files.isDirectory(root) && Files.isReadable(root)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(root, "node-*")) {
        entries.forEach(nodes::add);
      }
    }
    return nodes.stream().filter(Files::isDirectory).sorted().toList();
  }
}
