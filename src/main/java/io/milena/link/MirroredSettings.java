package io.milena.link;

import io.milena.metadata.config.ConfigDefinitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/**
 * The overrides that make a mirror behave like its source.
 *
 * @param overrides the overrides to set
 * @param notes the source's settings that are not copied, each with the reason
 */
public record MirroredSettings(Map<String, String> overrides, List<String> notes) {

  /** These describe a cluster's storage, so each cluster has its own. */
  private static final Pattern LOCAL =
      Pattern.compile("remote\\..*|local\\.retention\\..*|.*\\.throttled\\.replicas");

  /** A default of the source must not weaken the guarantees that this cluster gives by default. */
  private static final Pattern GUARANTEES =
      Pattern.compile("min\\.insync\\.replicas|unclean\\..*|flush\\..*|durability");

  /**
   * Compares the settings of a topic. Defaults are copied too if they differ, because a shorter
   * retention would delete records.
   *
   * @param effective the effective settings in this cluster
   * @param overridden the names of the topic's overrides in this cluster
   */
  public static MirroredSettings of(
      List<DescribeConfigsResourceResult> source,
      Map<String, String> effective,
      Set<String> overridden) {
    Map<String, String> overrides = new TreeMap<>();
    List<String> notes = new ArrayList<>();
    for (DescribeConfigsResourceResult setting : source) {
      String name = setting.name();
      String value = setting.value();
      boolean isOverride = isOverride(setting);
      if (value == null
          || (value.equals(effective.get(name)) && (!isOverride || overridden.contains(name)))) {
        continue;
      }
      boolean isLocal = LOCAL.matcher(name).matches();
      if (isLocal || !ConfigDefinitions.topic().names().contains(name)) {
        if (isOverride) {
          notes.add(
              "%s is not copied, because %s"
                  .formatted(
                      name,
                      isLocal ? "each cluster has its own value" : "Milena has no such setting"));
        }
      } else if (isOverride || !GUARANTEES.matcher(name).matches()) {
        try {
          ConfigDefinitions.validateTopic(Map.of(name, value));
          overrides.put(name, value);
        } catch (ConfigException invalid) {
          notes.add(name + " is not copied: " + invalid.getMessage());
        }
      }
    }
    return new MirroredSettings(overrides, notes);
  }

  /**
   * Returns whether a topic would behave differently after a move.
   *
   * @param other the setting in the cluster that the topic moves to, or null if that has none
   * @param isNewCluster whether the topic has not run there before, so that a weaker default is
   *     news
   */
  static boolean differs(
      DescribeConfigsResourceResult setting,
      @Nullable DescribeConfigsResourceResult other,
      boolean isNewCluster) {
    String name = setting.name();
    if (setting.value() == null || LOCAL.matcher(name).matches()) {
      return false;
    }
    if (other == null || other.value() == null) {
      return isOverride(setting);
    }
    if (GUARANTEES.matcher(name).matches() && !isOverride(setting) && !isOverride(other)) {
      return isNewCluster
          && name.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)
          && Integer.parseInt(other.value()) < Integer.parseInt(setting.value());
    }
    return !setting.value().equals(other.value());
  }

  private static boolean isOverride(DescribeConfigsResourceResult setting) {
    return setting.configSource() == DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG.id();
  }
}
