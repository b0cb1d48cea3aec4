package io.milena.tier;

import com.typesafe.config.Config;
import io.milena.common.Durations;
import io.milena.common.notation.SettingText;
import io.milena.common.notation.TimeText;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.backup.Restores;
import io.milena.tier.format.Bucket;
import io.milena.tier.store.ObjectStore;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The {@code milena.tier} settings, which reference.conf describes.
 *
 * @param url the bucket, in a form that is equal on all nodes
 * @param isDrill whether a restored cluster leaves its records in the original's objects
 * @param restore the requested restore, or null
 * @param inheritsGracePeriod whether {@code gracePeriod} is only the default, which a restore
 *     replaces
 */
public record TierSettings(
    String url,
    @Nullable String endpoint,
    Duration interval,
    Duration gracePeriod,
    boolean allTopics,
    boolean isDrill,
    long cacheBytes,
    @Nullable String secret,
    @Nullable RestoreRequest restore,
    boolean inheritsGracePeriod) {
  /**
   * The prefix of the settings. A string with this name is a synonym of {@link TierConfigs#URL}.
   */
  public static final String ROOT = "milena.tier";

  public static final String ENDPOINT = ROOT + ".endpoint";
  public static final String DRILL = ROOT + ".drill";
  public static final String RESTORE_FROM = ROOT + ".restore.from";
  public static final String RESTORE_AT = ROOT + ".restore.at";
  public static final String RESTORE_NODES = ROOT + ".restore.nodes";
  public static final String RESTORE_ACCEPT = ROOT + ".restore.accept";
  public static final String RESTORE_NO_RETENTION = ROOT + ".restore.no-retention";
  static final String INTERVAL = ROOT + ".interval";
  static final String ALL_TOPICS = ROOT + ".all-topics";
  static final String GRACE_PERIOD = ROOT + ".grace-period";

  /** The settings that a node's first start saves, because the cluster's data depends on them. */
  public static final Set<String> SAVED =
      Set.of(TierConfigs.URL, ENDPOINT, DRILL, ALL_TOPICS, INTERVAL, GRACE_PERIOD);

  private static final int SECRET_LENGTH_MIN = 32;
  private static final long CACHE_BYTES_MIN = 32 << 20;

  /**
   * A request to restore a cluster.
   *
   * @param text the URL, the time and the retention as the operator specified them
   * @param source the original's bucket
   * @param namespace the cluster's directory, if the URL names one
   * @param atMs the latest acceptable time of the restore point
   * @param accepted the losses that the operator has accepted
   */
  public record RestoreRequest(
      String text,
      TierState.Source source,
      OptionalLong namespace,
      long atMs,
      int nodes,
      List<String> accepted,
      boolean isWithoutRetention) {}

  /**
   * Reads the settings, and returns empty if no bucket is configured.
   *
   * @throws ConfigException if a value is invalid
   */
  public static Optional<TierSettings> of(Config config) {
    String from = text(config, RESTORE_FROM);
    String configured = text(config, TierConfigs.URL);
    String given = configured != null ? configured : from;
    if (given == null) {
      return Optional.empty();
    }
    String url = bucketUrl(given);

    String secret =
        Objects.requireNonNullElseGet(
            text(config, ROOT + ".secret"),
            () -> System.getenv().getOrDefault("MILENA_TIER_SECRET", ""));
    if (!secret.isEmpty() && secret.length() < SECRET_LENGTH_MIN) {
      throw new ConfigException(
          "milena.tier.secret must have at least %d random characters: create one with 'openssl rand -hex 32'"
              .formatted(SECRET_LENGTH_MIN));
    }
    try {
      TierSettings settings =
          new TierSettings(
              url,
              text(config, ENDPOINT),
              intervalOf(config),
              Durations.ofMillis(config.getDuration(GRACE_PERIOD, TimeUnit.MILLISECONDS)),
              config.getBoolean(ALL_TOPICS),
              config.getBoolean(DRILL),
              config.getBytes(ROOT + ".cache-size"),
              secret.isEmpty() ? null : secret,
              from == null ? null : restore(config, from),
              isDefault(config, GRACE_PERIOD));
      settings.validate();
      return Optional.of(settings);
    } catch (com.typesafe.config.ConfigException | IllegalArgumentException invalid) {
      throw new ConfigException("invalid setting of milena.tier: " + invalid.getMessage());
    }
  }

  static Duration intervalOf(Config config) {
    return Durations.ofMillis(config.getDuration(INTERVAL, TimeUnit.MILLISECONDS));
  }

  /** The defaults come from the class path, and everything else from files or the command line. */
  private static boolean isDefault(Config config, String path) {
    return config.getValue(path).origin().resource() != null;
  }

  private void validate() {
    openStore().close();
    if (restore != null) {
      open(restore.source()).close();
    }
    if (interval.toSeconds() < 1) {
      throw new IllegalArgumentException("milena.tier.interval must be at least 1 s");
    }
    if (gracePeriod.compareTo(interval) < 0) {
      throw new IllegalArgumentException(
          "milena.tier.grace-period must be at least milena.tier.interval");
    }
    if (cacheBytes < CACHE_BYTES_MIN) {
      throw new IllegalArgumentException(
          "milena.tier.cache-size must be at least " + SettingText.size(CACHE_BYTES_MIN));
    }
  }

  private static RestoreRequest restore(Config config, String from) {
    String at = text(config, RESTORE_AT);
    String join = text(config, "milena.cluster.join");
    int nodes =
        config.hasPath(RESTORE_NODES)
            ? config.getInt(RESTORE_NODES)
            : Objects.requireNonNullElse(join, "").split(",").length;
    boolean isWithoutRetention = config.getBoolean(RESTORE_NO_RETENTION);
    return new RestoreRequest(
        normalized(from)
            + (at == null ? "" : " at " + at)
            + (isWithoutRetention ? Restores.WITHOUT_RETENTION : ""),
        new TierState.Source(
            bucketUrl(from),
            text(
                config,
                config.hasPath(ROOT + ".restore.endpoint")
                    ? ROOT + ".restore.endpoint"
                    : ENDPOINT)),
        Bucket.namespaceOf(lastName(normalized(from))),
        at == null ? Long.MAX_VALUE : parseTime(at),
        Math.max(1, nodes),
        Stream.ofNullable(text(config, RESTORE_ACCEPT))
            .flatMap(items -> Stream.of(items.split("\\s*,\\s*")))
            .toList(),
        isWithoutRetention);
  }

  /** Parses the time of a restore, and returns it in milliseconds since the epoch. */
  static long parseTime(String text) {
    try {
      return TimeText.instant(text).toEpochMilli();
    } catch (IllegalArgumentException _) {
      throw new ConfigException("'%s' is not a time such as 2026-12-24T09:00Z".formatted(text));
    }
  }

  /** Returns a URL in its normal form, without the directory of a cluster at its end. */
  public static String bucketUrl(String url) {
    String normalized = normalized(url);
    return Bucket.namespaceOf(lastName(normalized)).isPresent()
        ? normalized.substring(0, Math.max(0, normalized.lastIndexOf('/')))
        : normalized;
  }

  private static String normalized(String url) {
    return url.matches("file:.+")
        ? "file:" + Path.of(url.substring("file:".length())).toAbsolutePath().normalize()
        : url.replaceAll("/+$", "");
  }

  private static String lastName(String url) {
    return url.substring(url.lastIndexOf('/') + 1);
  }

  private static @Nullable String text(Config config, String path) {
    return config.hasPath(path) && !config.getString(path).isBlank()
        ? config.getString(path).strip()
        : null;
  }

  ObjectStore openStore() {
    return ObjectStore.at(url, endpoint);
  }

  /**
   * Selects the restore point of {@link #restore}, which must not be null. This does not modify the
   * bucket.
   *
   * @throws ConfigException if there is none that can be read
   */
  RestorePlan plan(Bucket source) {
    RestoreRequest request = Objects.requireNonNull(restore);
    try {
      return RestorePlan.select(
          source, request.source().url(), request.namespace(), request.atMs(), secret);
    } catch (IOException failure) {
      throw unreadable(failure);
    }
  }

  ConfigException unreadable(Throwable failure) {
    return new ConfigException(
        "cannot restore from %s: %s"
            .formatted(
                Objects.requireNonNull(restore).source().url(), StoreFailures.describe(failure)));
  }

  static ObjectStore open(TierState.Source source) {
    return ObjectStore.at(source.url(), source.endpoint());
  }

  @Override
  public String toString() {
    return url;
  }
}
