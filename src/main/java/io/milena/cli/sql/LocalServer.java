package io.milena.cli.sql;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import io.milena.cli.Output;
import io.milena.cli.launch.BackgroundProcess;
import io.milena.files.AtomicFileWriter;
import io.milena.sql.client.ServerDirectory;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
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
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects a local SQL server by its data directory. */
final class LocalServer {

  private static final Pattern CREDENTIALS = Pattern.compile("security\\.protocol|(sasl|ssl)\\..+");
  private static final Duration READY_PAUSE = Duration.ofMillis(50);

  @Option(
      names = "--data",
      paramLabel = "DIR",
      defaultValue = "${env:MILENA_SQL_DATA}",
      description =
          "Directory for the server's checkpoints, log and credentials. Default: MILENA_SQL_DATA,"
              + " or 'sql-data' in the Milena directory.")
  private @Nullable Path data;

  ServerDirectory directory() {
    return new ServerDirectory(
        data == null
            ? Installation.current().stateDirectory("sql-data")
            : data.toAbsolutePath().normalize());
  }

  BackgroundProcess process() {
    return new BackgroundProcess(
        "SQL server", directory().pid(), directory().ready(), directory().log());
  }

  /** Returns the settings with which a server reaches the caller's cluster as the caller. */
  static Map<String, String> clientSettings(Connection connection) {
    Map<String, String> settings = new HashMap<>(connection.userProperties());
    settings.keySet().removeIf(CREDENTIALS.asMatchPredicate().negate());
    settings.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, connection.bootstrap());
    return settings;
  }

  /** Writes the settings, installs the libraries, and returns the command that runs the server. */
  List<String> prepare(Map<String, String> settings, Output output)
      throws IOException, InterruptedException {
    Path path = directory().path();
    DataDirectory.checkOwnership(path);
    if (!Files.exists(directory().settings())
        && Objects.requireNonNullElse(path.toFile().list(), new String[0]).length > 0) {
      throw CliException.usage(
          path + " is neither empty nor the directory of a SQL server: choose another with --data");
    }
    // The directory holds credentials, the key for Flink's ports, and the state of queries.
    Files.setPosixFilePermissions(
        Files.createDirectories(path), PosixFilePermissions.fromString("rwx------"));
    StringWriter text = new StringWriter();
    Utils.mkProperties(settings).store(text, "Overwritten by every 'bin/milena sql start'");
    AtomicFileWriter.writeSecret(directory().settings(), text.toString());
    Files.createDirectories(directory().temporary());
    Files.deleteIfExists(directory().ready());
    return ServerJava.command(ServerJava.install(output::note), directory());
  }

  /** Starts a prepared server in the background, and returns its process ID once it is ready. */
  long start(List<String> command) throws IOException, InterruptedException {
    return process().start(command, directory().path().resolve("server.out"));
  }

  /** Connects to the server as the caller, and first starts the server if none is running. */
  SqlClient connect(Connection connection, Output output) throws IOException, InterruptedException {
    Map<String, String> caller = clientSettings(connection);
    boolean hasRun = Files.exists(directory().settings());
    Map<String, String> server = hasRun ? directory().readSettings() : caller;
    String bootstrap = server.get(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG);
    if (!connection.bootstrap().equals(bootstrap)) {
      throw new CliException(
          ExitCode.CONFLICT,
          "the SQL server in %s is for the cluster at %s: specify that with --bootstrap, choose another directory with --data, or change it with 'bin/milena sql start'"
              .formatted(directory().path(), bootstrap));
    }
    requireCluster(connection);
    if (process().running().isEmpty()) {
      requireLocal(connection, hasRun);
      List<String> command = prepare(server, output);
      output.note("starting the SQL server ('bin/milena sql stop' stops it) ...");
      var _ = start(command);
    }
    ServerDirectory.Endpoint endpoint = awaitEndpoint();
    boolean isOperator =
        Stream.of(
                SaslConfigs.SASL_JAAS_CONFIG,
                SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG,
                SslConfigs.SSL_KEYSTORE_KEY_CONFIG)
            .allMatch(name -> Objects.equals(caller.get(name), server.get(name)));
    return isOperator ? SqlClient.of(endpoint) : withPassword(endpoint.url(), connection);
  }

  static void requireCluster(Connection connection) {
    connection.requireReachable(
        connection
            .userProperties()
            .getOrDefault(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "PLAINTEXT")
            .equals("PLAINTEXT"));
  }

  /** Persistent queries run only while the server does, which should be a deliberate choice. */
  private static void requireLocal(Connection connection, boolean hasRun) {
    if (!hasRun
        && !connection.addresses().stream()
            .allMatch(node -> !node.isUnresolved() && node.getAddress().isLoopbackAddress())) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "no SQL server is running: start one for this cluster with 'bin/milena sql start --daemon --bootstrap %s'"
              .formatted(connection.bootstrap()));
    }
  }

  /** Returns the endpoint of the running server, which another command may still be starting. */
  ServerDirectory.Endpoint awaitEndpoint() throws IOException, InterruptedException {
    while (process().running().isPresent()) {
      if (Files.exists(directory().ready())) {
        return directory().readEndpoint();
      }
      Thread.sleep(READY_PAUSE);
    }
    throw new CliException(
        ExitCode.NOT_FOUND,
        "no SQL server is running on %s: start it with 'bin/milena sql start --daemon'"
            .formatted(directory().path()));
  }

  /** Creates a client that authenticates with the caller's user name and password. */
  static SqlClient withPassword(String url, Connection connection) {
    Map<String, ?> options =
        Optional.ofNullable(connection.userProperties().get(SaslConfigs.SASL_JAAS_CONFIG))
            .<Map<String, ?>>map(jaas ->
                JaasContext.loadClientContext(
                        Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)))
                    .configurationEntries()
                    .getFirst()
                    .getOptions())
            .orElse(Map.of());
    if (options.get("username") instanceof String user
        && options.get("password") instanceof String password) {
      return SqlClient.of(url, user, password);
    }
    throw CliException.usage(
        "the SQL server was started with other credentials, and yours have no password: specify a"
            + " SCRAM user with --command-config, or use your own server with --data");
  }
}
