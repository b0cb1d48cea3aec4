package io.milena.metadata.config;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;

/**
 * Classifies the broker settings of Kafka that a node does not implement itself, according to the
 * table {@code unsupported-node-configs.txt}. A listener prefix does not change the classification.
 */
final class UnsupportedNodeConfigs {

  /** How a node treats such a setting. */
  enum Treatment {
    /**
     * The setting only affects tuning, or belongs to an unavailable feature. Any value is accepted.
     */
    IGNORED,
    /** The setting is passed to the login callback handler. */
    DELEGATED,
    /**
     * The setting imposes a restriction or gives a guarantee. Only values that do neither are
     * accepted.
     */
    REJECTED
  }

  /**
   * One entry of the table.
   *
   * @param pattern a name, in which {@code *} matches any text
   * @param reason a clause that explains the treatment
   * @param harmless the values of a rejected setting that are accepted, besides the empty one
   */
  record Entry(String pattern, Treatment treatment, String reason, List<String> harmless) {

    boolean accepts(String value) {
      return treatment != Treatment.REJECTED
          || value.isBlank()
          || harmless.stream().anyMatch(value.strip()::equalsIgnoreCase);
    }

    private boolean matches(String name) {
      int star = pattern.indexOf('*');
      return name.startsWith(pattern.substring(0, star))
          && name.endsWith(pattern.substring(star + 1));
    }
  }

  private static final Map<String, Entry> BY_NAME = new HashMap<>();

  /** The entries with a wildcard, in the order of the table. */
  private static final List<Entry> WILDCARDS = new ArrayList<>();

  static {
    String heading = "";
    for (String row : ConfigTables.rows("unsupported-node-configs.txt")) {
      if (!row.startsWith(" ")) {
        heading = row;
        continue;
      }
      String[] section = heading.split(": ", 2);
      for (String word : row.strip().split("\\s+")) {
        List<String> parts = List.of(word.split("[=|]"));
        Entry entry =
            new Entry(
                parts.getFirst(),
                Treatment.valueOf(section[0]),
                section[1],
                parts.subList(1, parts.size()));
        if (entry.pattern().contains("*")) {
          WILDCARDS.add(entry);
        } else {
          BY_NAME.put(entry.pattern(), entry);
        }
      }
    }
  }

  private UnsupportedNodeConfigs() {}

  /** Returns all entries, sorted by their patterns. */
  static List<Entry> all() {
    return Stream.concat(BY_NAME.values().stream(), WILDCARDS.stream())
        .sorted(Comparator.comparing(Entry::pattern))
        .toList();
  }

  /** Returns the entry of a setting; empty if the setting is implemented or unknown. */
  static Optional<Entry> find(String name) {
    String unprefixed = ListenerSetting.unprefixed(name);
    return Optional.ofNullable(BY_NAME.get(unprefixed))
        .or(() -> WILDCARDS.stream().filter(entry -> entry.matches(unprefixed)).findFirst());
  }

  /**
   * Returns a definition for describing a setting that is not implemented. Only a setting that the
   * table names exactly is known not to be a secret; every other value is hidden, as in Kafka.
   */
  static ConfigKey definition(String name) {
    boolean isKnown = BY_NAME.containsKey(ListenerSetting.unprefixed(name));
    String documentation =
        find(name)
            .map(entry ->
                (entry.treatment() == Treatment.DELEGATED
                        ? "Used when joining a cluster: "
                        : "Has no effect: ")
                    + entry.reason()
                    + ".")
            .orElse("Not a setting of the node; a plugin may use it.");
    return Objects.requireNonNull(
        new ConfigDef()
            .define(
                name,
                isKnown ? ConfigDef.Type.STRING : ConfigDef.Type.PASSWORD,
                null,
                Importance.LOW,
                documentation)
            .configKeys()
            .get(name));
  }
}
