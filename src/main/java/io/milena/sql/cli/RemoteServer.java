package io.milena.sql.cli;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.http.peer.HttpAddressApi;
import io.milena.network.transport.TlsContext;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/** Connects to a SQL server that the caller does not manage, with the caller's credentials. */
final class RemoteServer {

  private static final Pattern LOOPBACK_URL =
      Pattern.compile("https?://(localhost|127(\\.\\d+){3}|\\[::1]):\\d+/?");

  private RemoteServer() {}

  /** Returns a client for the HTTP port of the first bootstrap server that has one. */
  static SqlClient throughNode(Connection connection) {
    List<String> reasons = new ArrayList<>();
    for (InetSocketAddress node : connection.addresses()) {
      try {
        Optional<String> url =
            HttpAddressApi.request(
                connection.privateClient(), node, (int) connection.timeout().toMillis());
        if (url.isEmpty()) {
          reasons.add(node + " has no HTTP port");
        } else if (isLoopback(url.get()) && !isLocal(node)) {
          // That address could belong to a node of another cluster on this machine.
          reasons.add(node + " serves HTTP only on its loopback interface");
        } else {
          return at(url.get(), connection);
        }
      } catch (IOException failure) {
        reasons.add(String.valueOf(failure.getMessage()));
      }
    }
    throw new CliException(
        ExitCode.UNREACHABLE,
        "SQL needs the HTTP port of a node (%s): specify one with --server, or start your own SQL server with 'bin/milena sql start --daemon'"
            .formatted(String.join("; ", reasons)));
  }

  /** Like {@link #throughNode}, but is empty unless a server responds to the caller. */
  static Optional<SqlClient> ifRunning(Connection connection) {
    try {
      SqlClient client = throughNode(connection);
      var _ = client.info();
      return Optional.of(client);
    } catch (CliException | SqlClient.RejectedException | IOException _) {
      return Optional.empty();
    }
  }

  static boolean isLoopback(String url) {
    return LOOPBACK_URL.matcher(url).matches();
  }

  /** Returns whether an address is on this machine's loopback interface. */
  static boolean isLocal(InetSocketAddress node) {
    return !node.isUnresolved() && node.getAddress().isLoopbackAddress();
  }

  /** Returns a client for a node's HTTP port, or for a server's own port. */
  static SqlClient at(String url, Connection connection) {
    if (!url.matches("https?://[^/\\s]+(/[^?#\\s]*)?")) {
      throw CliException.usage("--server must be a URL such as https://node.example:8080");
    }
    Map<String, String> properties = connection.userProperties();
    SSLSocketFactory tls =
        url.startsWith("https:") ? TlsContext.ofClient(properties).socketFactory() : null;
    Map<String, ?> login = login(properties);
    if (!(login.get("username") instanceof String user
        && login.get("password") instanceof String password)) {
      return SqlClient.of(url).useTls(tls);
    }
    if (tls == null && !isLoopback(url)) {
      throw CliException.usage(
          "%s would receive your password without encryption: specify an https URL with --server, or set the node's milena.http to https://HOST:PORT"
              .formatted(url));
    }
    return SqlClient.of(url, user, password).useTls(tls);
  }

  private static Map<String, ?> login(Map<String, String> properties) {
    String jaas = properties.get(SaslConfigs.SASL_JAAS_CONFIG);
    return jaas == null
        ? Map.of()
        : JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas)))
            .configurationEntries()
            .getFirst()
            .getOptions();
  }
}
