package io.milena.node.settings.component;

import com.typesafe.config.ConfigException;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.scrub.ScrubSettings;
import java.time.Duration;

/** Reads the settings of background scrubbing from the node's configuration. */
public final class ScrubbingSettings {

  private static final String INTERVAL = "milena.scrub.interval";
  private static final String RATE = "milena.scrub.max-bytes-per-second";

  private ScrubbingSettings() {}

  /**
   * Reads the settings.
   *
   * @throws StartupException if a value is invalid
   */
  public static ScrubSettings of(NodeConfig config) {
    Duration interval;
    long rate;
    try {
      interval = config.akka().getDuration(INTERVAL);
      rate = config.akka().getBytes(RATE);
    } catch (ConfigException | IllegalArgumentException invalid) {
      throw StartupException.wrongConfiguration(
          "%s must be a duration, such as 14 d, and %s a size, such as 10 MiB: %s"
              .formatted(INTERVAL, RATE, invalid.getMessage()),
          invalid);
    }
    if (!interval.isZero() && interval.compareTo(Duration.ofMinutes(1)) < 0) {
      throw StartupException.wrongConfiguration(
          INTERVAL + " is " + interval.toMillis() + " ms: it must be 0 or at least 1 minute");
    }
    if (rate <= 0) {
      throw StartupException.wrongConfiguration(RATE + " is " + rate + ": it must be positive");
    }
    return new ScrubSettings(interval, rate);
  }
}
