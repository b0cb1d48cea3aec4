package io.milena.sql.scaling;

import io.milena.NodeProcesses;
import io.milena.common.files.PropertiesFile;
import io.milena.sql.SqlServerProcess;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/** A secured node, and the SQL servers of its administrator. */
final class SecuredNode implements AutoCloseable {

  private final Path directory;
  private final NodeProcess node;
  private final Map<String, String> administrator;
  private final List<SqlServerProcess> servers = new ArrayList<>();

  SecuredNode(Path directory, String... settings) throws Exception {
    this.directory = directory;
    node =
        NodeProcesses.start(
            directory.resolve("node"),
            Stream.concat(
                    Stream.of(
                        "milena.secure=true",
                        "milena.http=127.0.0.1:0",
                        "log.cleaner.enable=false",
                        "transaction.state.log.num.partitions=2"),
                    Stream.of(settings))
                .toArray(String[]::new));
    administrator = PropertiesFile.read(node.data().resolve("client.properties"));
  }

  /** Creates a server without starting it. */
  SqlServerProcess server(String name) {
    servers.add(new SqlServerProcess(directory.resolve(name), node.bootstrap()));
    servers.getLast().authenticateWith(administrator);
    return servers.getLast();
  }

  /** Returns the option for the administrator's credentials. */
  String login() {
    return "--command-config=" + node.data().resolve("client.properties");
  }

  /** Returns the administrator's password and all delegation tokens. */
  List<String> secrets(Admin admin) throws Exception {
    List<String> secrets = new ArrayList<>();
    secrets.add(
        administrator.get("sasl.jaas.config").replaceFirst("(?s).*password=\"([^\"]+)\".*", "$1"));
    admin
        .describeDelegationToken()
        .delegationTokens()
        .get()
        .forEach(token -> secrets.add(token.hmacAsBase64String()));
    return secrets;
  }

  @Override
  public void close() {
    servers.forEach(SqlServerProcess::close);
    node.close();
  }
}
