package io.milena.sql.cli;

import io.milena.cli.Connection;
import io.milena.cli.Output;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select a SQL server and the variables of a session. */
public final class ClientOptions {

  @Option(
      names = {"-d", "--define"},
      paramLabel = "NAME=VALUE",
      description = "A variable for statements, as with DEFINE. Repeatable.")
  private Map<String, String> variables = new LinkedHashMap<>();

  @Option(
      names = "--server",
      paramLabel = "URL",
      description =
          "The HTTP port of a node, which relays statements to a running SQL server. Default: your"
              + " own server, or else the HTTP port of a bootstrap server.")
  private @Nullable String url;

  @Option(
      names = "--service",
      paramLabel = "ID",
      description = "Use the running server with this ksql.service.id, through a node.")
  private @Nullable String service;

  @Mixin private LocalServer server = new LocalServer();
  @Mixin private Connection connection = new Connection();

  public Connection connection() {
    return connection;
  }

  /** Returns a client of the selected server, which is started if it is the caller's own. */
  public SqlClient connect(Output output) throws IOException, InterruptedException {
    SqlClient client;
    if (url != null) {
      connection.useOtherAddress(RemoteServer.isLoopback(url));
      client = RemoteServer.at(url, connection);
    } else if (service != null) {
      client = RemoteServer.throughNode(connection);
    } else {
      client = server.connect(connection, output);
    }
    if (service != null) {
      client.useService(service);
    }
    client.variables().putAll(variables);
    return client;
  }

  /** Returns whether {@link #connect} selects the server in the caller's own directory. */
  boolean usesLocalServer() throws IOException {
    return url == null && service == null && server.hasRunFor(connection);
  }

  /** Returns the file for the shell's history, if the user has a directory for it. */
  Optional<Path> history() {
    return Files.exists(server.directory().settings())
        ? Optional.of(server.directory().path().resolve("history"))
        : Optional.empty();
  }
}
