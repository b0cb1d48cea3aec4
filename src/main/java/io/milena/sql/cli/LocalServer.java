package io.milena.sql.cli;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import io.milena.cli.Output;
import io.milena.cli.service.LocalService;
import io.milena.sql.client.ServerDirectory;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects a local SQL server by its data directory. */
final class LocalServer {

  private static final Pattern CREDENTIALS = Pattern.compile("security\\.protocol|(sasl|ssl)\\..+");

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Directory for the server's checkpoints, log and credentials. Default: MILENA_SQL_DATA,"
              + " or 'sql-data' in the Milena directory.")
  private @Nullable Path data;

  ServerDirectory directory() {
    return new ServerDirectory((data == null ? defaultPath() : data).toAbsolutePath().normalize());
  }

  /**
   * Unlike --data, the variable does not request a separate server, because the image sets it in
   * every container.
   */
  private static Path defaultPath() {
    String variable = System.getenv("MILENA_SQL_DATA");
    return variable == null ? Installation.current().stateDirectory("sql-data") : Path.of(variable);
  }

  LocalService service() {
    return new LocalService("SQL server", "sql", directory());
  }

  /** Returns the settings with which a server reaches the caller's cluster as the caller. */
  static Map<String, String> clientSettings(Connection connection) {
    Map<String, String> settings = new HashMap<>(connection.userProperties());
    settings.keySet().removeIf(CREDENTIALS.asMatchPredicate().negate());
    settings.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, connection.bootstrap());
    return settings;
  }

  /**
   * Installs the libraries if necessary, and starts the server.
   *
   * @return false if another command has started a server in the meantime
   */
  boolean start(LocalService.Mode mode, Map<String, String> settings, Output output)
      throws IOException, InterruptedException {
    return start(mode, settings, output, false);
  }

  private boolean start(
      LocalService.Mode mode, Map<String, String> settings, Output output, boolean isAwaited)
      throws IOException, InterruptedException {
    prepareDirectory();
    List<String> command =
        ServerJava.command(ServerJava.install(output::note), directory(), isAwaited);
    if (mode != LocalService.Mode.FOREGROUND) {
      output.note("starting the SQL server ('bin/milena sql stop' stops it) ...");
    }
    return service().start(mode, settings, command);
  }

  /** The server empties its temporary directory, so it must not take over an unrelated one. */
  private void prepareDirectory() throws IOException {
    Path path = directory().path();
    String[] files = Objects.requireNonNullElse(path.toFile().list(), new String[0]);
    if (files.length > 0
        && !Files.exists(path.resolve(LocalService.START_LOCK))
        && !Files.exists(directory().settings())) {
      throw CliException.usage(
          path + " is neither empty nor the directory of a SQL server: choose another with --data");
    }
    service().createDirectory();
    // The directory holds credentials, the key for Flink's ports, and the state of queries.
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
    // The lock file marks the directory, so it must appear first to a concurrent command.
    Files.newOutputStream(path.resolve(LocalService.START_LOCK)).close();
    Files.createDirectories(directory().temporary());
  }

  /**
   * Connects to a server as the caller. If this directory has no server for the cluster, it uses
   * the one that the nodes relay to. Only for a local cluster does it start a new server, because
   * persistent queries run only while their server does.
   */
  SqlClient connect(Connection connection, Output output) throws IOException, InterruptedException {
    if (hasRunFor(connection)) {
      Optional<SqlClient> successor =
          mayHaveSuccessor() ? RemoteServer.ifRunning(connection) : Optional.empty();
      return successor.isPresent() ? successor.get() : connectLocally(connection, output);
    }
    if (!connection.addresses().stream().allMatch(RemoteServer::isLocal)) {
      requireCluster(connection);
      return RemoteServer.throughNode(connection);
    }
    Optional<SqlClient> running =
        data == null ? RemoteServer.ifRunning(connection) : Optional.empty();
    return running.isPresent() ? running.get() : connectLocally(connection, output);
  }

  /**
   * Returns whether this server is stopped, and a standby of the default service may have taken
   * over.
   */
  private boolean mayHaveSuccessor() throws IOException {
    Map<String, String> settings = directory().readSettings();
    return settings.containsKey(ServerDirectory.CHECKPOINTS_URL)
        && !settings.containsKey(ServerDirectory.SERVICE_ID)
        && !service().isActive();
  }

  private SqlClient connectLocally(Connection connection, Output output)
      throws IOException, InterruptedException {
    Map<String, String> caller = clientSettings(connection);
    Optional<Map<String, String>> previous = storedSettings(connection);
    requireCluster(connection);
    LocalService service = service();
    if (!service.isActive()) {
      var _ = start(LocalService.Mode.SUPERVISED, previous.orElse(caller), output, true);
    } else if (!service.isReady()) {
      output.note("waiting for the SQL server to start ...");
    }
    if (!service.awaitReady()) {
      throw service.notRunning("see " + service.output());
    }
    ServerDirectory.Endpoint endpoint = directory().readEndpoint();
    // A concurrent command may have started the server with its own settings.
    Map<String, String> server = storedSettings(connection).orElse(Map.of());
    if (endpoint.isStandby()) {
      SqlClient active = RemoteServer.throughNode(connection);
      active.useService(server.getOrDefault(ServerDirectory.SERVICE_ID, "default"));
      return active;
    }
    boolean isOperator =
        Stream.of(
                SaslConfigs.SASL_JAAS_CONFIG,
                SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG,
                SslConfigs.SSL_KEYSTORE_KEY_CONFIG)
            .allMatch(name -> Objects.equals(caller.get(name), server.get(name)));
    return isOperator ? SqlClient.of(endpoint) : RemoteServer.at(endpoint.url(), connection);
  }

  /**
   * Lists that have a node in common, such as localhost:9092 and 127.0.0.1:9092, are equivalent.
   */
  boolean hasRunFor(Connection connection) throws IOException {
    return Files.exists(directory().settings())
        && !Collections.disjoint(Connection.parseAll(storedBootstrap()), connection.addresses());
  }

  private String storedBootstrap() throws IOException {
    return directory()
        .readSettings()
        .getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
  }

  /** Returns the settings of the last start, which must have been for the caller's cluster. */
  private Optional<Map<String, String>> storedSettings(Connection connection) throws IOException {
    if (!Files.exists(directory().settings())) {
      return Optional.empty();
    }
    if (!hasRunFor(connection)) {
      throw new CliException(
          ExitCode.CONFLICT,
          "the SQL server in %s is for the cluster at %s: specify that with --bootstrap, choose another directory with --data, or change it with 'bin/milena sql start'"
              .formatted(directory().path(), storedBootstrap()));
    }
    return Optional.of(directory().readSettings());
  }

  static void requireCluster(Connection connection) {
    connection.requireReachable(
        connection
            .userProperties()
            .getOrDefault(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "PLAINTEXT")
            .equals("PLAINTEXT"));
  }
}
