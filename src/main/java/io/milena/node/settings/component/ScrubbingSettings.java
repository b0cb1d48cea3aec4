package io.milena.node.settings.component;

import com.typesafe.config.ConfigException;
import io.milena.common.Durations;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.scrub.ScrubSettings;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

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

    try {
      interval = Durations.ofMillis(config.akka().getDuration(INTERVAL, TimeUnit.MILLISECONDS));

    } catch (ConfigException invalid) {
      throw StartupException.wrongConfiguration(
          INTERVAL + " must be a duration, such as 14 d: " + invalid.getMessage(), invalid);
    }
    if (!interval.isZero() && interval.toMinutes() < 1) {
      throw StartupException.wrongConfiguration(
          INTERVAL + " is " + interval.toMillis() + " ms: it must be 0 or at least 1 minute");
    }

    return new ScrubSettings(
        interval,
        config.akka().hasPath(RATE)
            ? ClusterSettings.readBytes(config.akka(), RATE, Long.MAX_VALUE)
            : ScrubSettings.AUTOMATIC);
  }
}
