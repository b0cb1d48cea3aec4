package io.milena.sql.server;

import io.milena.sql.client.ServerDirectory;
import io.milena.sql.recovery.Location;
import io.milena.tier.store.ObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which a server uses other machines.
 *
 * @param checkpoints the place that the servers of the service share, or null for the server's own
 *     directory
 * @param endpoint the S3-compatible server of that place, or null for AWS
 * @param flink the settings of the client for a Flink session cluster, which are empty without one
 * @param history how far back a restore of the cluster can reach
 */
record ScalingSettings(
    @Nullable Location checkpoints,
    @Nullable String endpoint,
    Map<String, String> flink,
    Duration history) {

  private static final String CHECKPOINTS = ServerDirectory.CHECKPOINTS_URL;
  private static final String ENDPOINT = ServerDirectory.CHECKPOINTS_ENDPOINT;
  private static final String FLINK_PREFIX = "flink.";
  private static final String FLINK = FLINK_PREFIX + "url";
  private static final Pattern REST_URL = Pattern.compile("(https?)://([^/@]+):(\\d{1,5})/?");

  private static final String HISTORY = "checkpoints.history.ms";

  /** The default of milena.tier.grace-period. */
  private static final Duration DEFAULT_HISTORY = Duration.ofDays(1);

  static final List<String> NAMES = List.of(CHECKPOINTS, ENDPOINT, HISTORY, FLINK);

  static boolean includes(String name) {
    return NAMES.contains(name) || name.startsWith(FLINK_PREFIX);
  }

  /**
   * Selects and validates the settings.
   *
   * @throws ConfigException if one is invalid
   */
  static ScalingSettings of(Map<String, String> given, String serviceId) {
    Map<String, String> flink = flink(given);
    String url = given.get(CHECKPOINTS);
    if (url == null) {
      if (!flink.isEmpty() || given.containsKey(ENDPOINT)) {
        throw new ConfigException(
            "%s and %s need %s, such as s3://BUCKET/sql".formatted(FLINK, ENDPOINT, CHECKPOINTS));
      }
      return new ScalingSettings(null, null, flink, history(given, Duration.ZERO));
    }
    try {
      ObjectStore.at(url, given.get(ENDPOINT)).close();
    } catch (IllegalArgumentException invalid) {
      throw new ConfigException(
          CHECKPOINTS,
          url,
          String.valueOf(invalid.getMessage())
              .replace("milena.tier.endpoint", ENDPOINT)
              .replace("file:DIR", "file:/DIR"));
    }
    Location place =
        url.startsWith("file:")
            ? Location.of(Path.of(url.substring("file:".length())))
            : new Location(url.replaceAll("/+$", ""));
    return new ScalingSettings(
        place.resolve("service-" + serviceId),
        given.get(ENDPOINT),
        flink,
        history(given, DEFAULT_HISTORY));
  }

  private static Duration history(Map<String, String> given, Duration otherwise) {
    String value = given.get(HISTORY);
    if (value != null && !value.matches("\\d{1,12}")) {
      throw new ConfigException(HISTORY, value, "use a number of milliseconds, such as 86400000");
    }
    return value == null ? otherwise : Duration.ofMillis(Long.parseLong(value));
  }

  private static Map<String, String> flink(Map<String, String> given) {
    Map<String, String> flink = new HashMap<>();
    given.forEach((name, value) -> {
      if (name.startsWith(FLINK_PREFIX)) {
        flink.put(name.substring(FLINK_PREFIX.length()), value);
      }
    });
    if (flink.isEmpty()) {
      return flink;
    }
    Matcher url = REST_URL.matcher(given.getOrDefault(FLINK, ""));
    if (!url.matches()) {
      throw new ConfigException(
          FLINK + " must be the REST API of a Flink session cluster, such as http://flink:8081");
    }
    flink.remove("url");
    flink.put("rest.address", url.group(2));
    flink.put("rest.port", url.group(3));
    flink.put("security.ssl.rest.enabled", Boolean.toString(url.group(1).equals("https")));
    return flink;
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    return "ScalingSettings[" + checkpoints + "]";
  }
}
