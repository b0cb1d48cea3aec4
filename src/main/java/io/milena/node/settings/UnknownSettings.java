package io.milena.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigUtil;
import io.milena.common.Spelling;
import io.milena.metadata.config.ConfigDefinitions;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Reports unknown settings, which are usually misspelled. */
public final class UnknownSettings {

  private static final String OWN = "milena";

  private UnknownSettings() {}

  /**
   * Returns a message for each unknown setting, with a suggestion if a known name is similar.
   *
   * @param withKafkasNames the unknown settings at the top level, where Kafka's names are
   */
  public static List<String> describe(NodeConfig config, List<String> withKafkasNames) {
    Set<String> known = own(NodeConfig.DEFAULTS);
    return Stream.concat(
            withKafkasNames.stream()
                .map(name -> describe(name, ConfigDefinitions.node().configKeys().keySet())),
            own(config.akka()).stream()
                .filter(name -> !known.contains(name))
                .map(name -> describe(name, known)))
        .toList();
  }

  private static String describe(String name, Collection<String> known) {
    String suggestion =
        Spelling.nearest(name, known, name.length() / 4)
            .map(each -> "did you mean " + each + "?")
            .orElse("check its spelling");
    return "Ignoring the unknown setting %s: %s".formatted(name, suggestion);
  }

  /** Returns the names of the {@code milena} settings, including those whose value is null. */
  static Set<String> own(Config config) {
    Set<String> names = new TreeSet<>();
    addNames(names, OWN, config.getObject(OWN));
    return names;
  }

  private static void addNames(Set<String> names, String path, ConfigObject object) {
    object.forEach((key, value) -> {
      String name = path + "." + ConfigUtil.joinPath(key);
      if (value instanceof ConfigObject deeper) {
        addNames(names, name, deeper);
      } else {
        names.add(name);
      }
    });
  }
}
