package io.milena.sql.server;

import io.milena.sql.client.ServerDirectory;
import io.milena.sql.engine.Setting;
import io.milena.sql.http.SqlRelayApi;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.model.Names;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.ConfigException;

/**
 * The settings of a server.
 *
 * @param client the bootstrap servers and the server's own credentials
 * @param sessionDefaults the initial properties of every session
 */
record ServerSettings(
    InetSocketAddress listener,
    String serviceId,
    Map<String, String> client,
    Map<String, String> sessionDefaults,
    ScalingSettings scaling) {

  private static final Pattern CLIENT_SETTING =
      Pattern.compile("bootstrap\\.servers|security\\.protocol|(sasl|ssl)\\..+");

  /**
   * Sorts and validates settings.
   *
   * @throws ConfigException if a setting is unknown or invalid
   */
  static ServerSettings of(Map<String, String> given) {
    Map<String, String> client = new HashMap<>();
    Map<String, String> session = new HashMap<>();
    given.forEach((name, value) -> {
      if (CLIENT_SETTING.matcher(name).matches()) {
        client.put(name, value);
      } else if (Setting.find(name).isPresent()) {
        session.put(name, value);
      } else if (!name.equals(ServerDirectory.LISTENERS)
          && !name.equals(ServerDirectory.SERVICE_ID)
          && !ScalingSettings.includes(name)) {
        throw new ConfigException(
            "'%s' is not a setting of the SQL server: %s".formatted(name, advice(name)));
      }
    });

    String serviceId = given.getOrDefault(ServerDirectory.SERVICE_ID, "default");
    if (!SqlRelayApi.isServiceId(serviceId)) {
      throw new ConfigException(
          ServerDirectory.SERVICE_ID, serviceId, "use up to 100 letters, digits, '.', '_' and '-'");
    }
    try {
      return new ServerSettings(
          listener(given.getOrDefault(ServerDirectory.LISTENERS, "http://127.0.0.1:0")),
          serviceId,
          client,
          Setting.validated(session),
          ScalingSettings.of(given, serviceId));
    } catch (StatementException invalid) {
      throw new ConfigException(String.valueOf(invalid.getMessage()));
    }
  }

  private static String advice(String unknown) {
    List<String> known = new ArrayList<>(ScalingSettings.NAMES);
    known.addAll(
        List.of(
            ServerDirectory.LISTENERS,
            ServerDirectory.SERVICE_ID,
            CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG,
            CommonClientConfigs.SECURITY_PROTOCOL_CONFIG));
    Stream.of(Setting.values()).map(Setting::key).forEach(known::add);
    return Names.closest(unknown, known)
        .map(name -> "did you mean '" + name + "'?")
        .orElse("see docs/guides/sql.md");
  }

  private static InetSocketAddress listener(String url) {
    Matcher parts = Pattern.compile("http://([^/]+):(\\d{1,5})").matcher(url);
    if (parts.matches() && Integer.parseInt(parts.group(2)) <= 65_535) {
      InetSocketAddress address =
          new InetSocketAddress(parts.group(1), Integer.parseInt(parts.group(2)));
      if (!address.isUnresolved() && address.getAddress().isLoopbackAddress()) {
        return address;
      }
    }
    throw new ConfigException(
        ServerDirectory.LISTENERS,
        url,
        "the server has no TLS, so it listens only on a loopback address such as"
            + " http://127.0.0.1:8088");
  }

  String bootstrap() {
    return client.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    return "ServerSettings[" + listener + ", " + serviceId + "]";
  }
}
