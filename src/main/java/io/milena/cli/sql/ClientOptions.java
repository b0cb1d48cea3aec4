package io.milena.cli.sql;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Output;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select a SQL server and the variables of a session. */
final class ClientOptions {

  @Option(
      names = {"-d", "--define"},
      paramLabel = "NAME=VALUE",
      description = "A variable for statements, as with DEFINE. Repeatable.")
  private Map<String, String> variables = new LinkedHashMap<>();

  @Option(
      names = "--server",
      paramLabel = "URL",
      description =
          "Use the running server of another local user, and authenticate with your password for"
              + " the secured cluster.")
  private @Nullable String url;

  @Mixin private LocalServer server = new LocalServer();
  @Mixin private Connection connection = new Connection();

  SqlClient connect(Output output) throws IOException, InterruptedException {
    if (url != null && !url.matches("https://.+|http://(localhost|127\\.[\\d.]+|\\[::1]):\\d+/?")) {
      throw CliException.usage(
          "--server must be a loopback address such as http://127.0.0.1:8088, or use https, because"
              + " it receives your password");
    }
    SqlClient client =
        url == null
            ? server.connect(connection, output)
            : LocalServer.withPassword(url, connection);
    client.variables().putAll(variables);
    return client;
  }

  /** Returns the file for the shell's history, if the user has a directory for it. */
  Optional<Path> history() {
    return url == null
        ? Optional.of(server.directory().path().resolve("history"))
        : Optional.empty();
  }
}
