package io.milena.metadata.config;

import java.util.List;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * The effective value of a configuration and its source, as returned by DescribeConfigs (KIP-226).
 *
 * @param name the configuration key
 * @param value the value; null if it is unset or sensitive
 * @param source the source of the value
 * @param synonyms the values from all sources, in order of precedence
 * @param readOnly true if AlterConfigs cannot change the value
 * @param sensitive true for secrets, whose values are never returned
 * @param type the type of the value
 * @param documentation a human-readable description
 */
public record EffectiveConfig(
    String name,
    @Nullable String value,
    ConfigSource source,
    List<Synonym> synonyms,
    boolean readOnly,
    boolean sensitive,
    ConfigDef.Type type,
    @Nullable String documentation) {

  /**
   * The value from one source.
   *
   * @param name the key in that source, such as {@code log.retention.hours}
   * @param value the value in that key's unit; null if it is sensitive
   */
  public record Synonym(String name, @Nullable String value, ConfigSource source) {}
}
