package io.milena.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueType;
import io.milena.common.Durations;
import io.milena.http.HttpSettings;
import io.milena.http.transport.HttpLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads the settings of the HTTP listener ({@code milena.http-port}) from a node's configuration.
 */
public final class HttpPortSettings {

  private static final String PREFIX = "milena.http-port.";
  private static final String ADVERTISED = PREFIX + "advertised";

  /** Matches an origin as browsers send it. A page loaded from a file has the origin "null". */
  private static final Pattern ORIGIN = Pattern.compile("\\*|null|[a-z][a-z0-9+.-]*://[^/,\\s]+");

  private HttpPortSettings() {}

  /**
   * Reads the settings.
   *
   * @throws StartupException if a value is invalid
   */
  public static HttpSettings of(NodeConfig config) {
    Config akka = config.akka();
    return new HttpSettings(
        ownHosts(config),
        value(
            akka,
            "allowed-hosts",
            setting -> words(akka, setting),
            hosts -> hosts.stream().allMatch(each -> each.matches("\\*|[a-z0-9._-]+")),
            "write names without scheme and port, separated by commas, or * for any"),
        config.security().http(),
        value(
            akka,
            "cors-origins",
            setting -> words(akka, setting),
            origins -> origins.stream().allMatch(each -> ORIGIN.matcher(each).matches()),
            "write origins as browsers send them, such as https://console.example or"
                + " http://127.0.0.1:3000, separated by commas, or * for any"),
        value(akka, "console-read-only", akka::getBoolean, _ -> true, "it must be true or false"),
        new HttpLimits(
            value(
                akka,
                "max-connections",
                akka::getInt,
                count -> count > 0,
                "it must be a whole number from 1 to " + Integer.MAX_VALUE),
            duration(akka, "request-header-timeout"),
            duration(akka, "idle-timeout"),
            duration(akka, "write-timeout")),
        SingleSignOnSettings.of(config));
  }

  /**
   * Returns the advertised {@code HOST:PORT}, if one is configured.
   *
   * @throws StartupException if it is malformed
   */
  public static Optional<String> advertised(NodeConfig config) {
    Optional<String> address =
        Optional.of(config.akka().getString(ADVERTISED)).filter(text -> !text.isEmpty());
    address.ifPresent(text -> {
      var _ = HostPort.parse(ADVERTISED, text);
    });
    return address;
  }

  /** Returns the first address to try if none is configured. */
  static HostPort automatic(Config akka) {
    return new HostPort(
        "127.0.0.1",
        value(
            akka,
            "first-port",
            akka::getInt,
            port -> port >= 0 && port <= 0xFFFF,
            "it must be a port, up to 65535"));
  }

  private static Set<String> ownHosts(NodeConfig config) {
    List<HostPort> own = new ArrayList<>(List.of(config.http()));
    advertised(config).ifPresent(text -> own.add(HostPort.parse(ADVERTISED, text)));
    config.listeners().all().forEach(listener -> listener.advertised().ifPresent(own::add));
    return own.stream()
        .map(each -> each.host().toLowerCase(Locale.ROOT))
        .collect(Collectors.toSet());
  }

  private static Duration duration(Config akka, String name) {
    return value(
        akka,
        name,
        setting -> Durations.ofMillis(akka.getDuration(setting, TimeUnit.MILLISECONDS)),
        Duration::isPositive,
        "write it as a positive duration, such as 15 s");
  }

  private static <T> T value(
      Config akka, String name, Function<String, T> read, Predicate<T> isFine, String remedy) {
    String setting = PREFIX + name;
    try {
      T value = read.apply(setting);
      if (isFine.test(value)) {
        return value;
      }
    } catch (ConfigException _) {
      // Reported below.
    }
    String text = akka.hasPath(setting) ? akka.getValue(setting).unwrapped().toString() : "missing";
    throw StartupException.wrongConfiguration(setting + " is " + text + ": " + remedy);
  }

  /** Reads a comma-separated string or a list. A list from the command line arrives as a string. */
  private static Set<String> words(Config config, String setting) {
    List<String> texts;
    if (config.getValue(setting).valueType() != ConfigValueType.STRING) {
      texts = config.getStringList(setting);
    } else if (config.getString(setting).startsWith("[")) {
      texts =
          ConfigFactory.parseString("list = " + config.getString(setting)).getStringList("list");
    } else {
      texts = List.of(config.getString(setting).split(","));
    }
    return texts.stream()
        .map(each -> each.trim().toLowerCase(Locale.ROOT))
        .filter(each -> !each.isEmpty())
        .collect(Collectors.toSet());
  }
}
