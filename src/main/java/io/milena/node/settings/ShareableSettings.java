package io.milena.node.settings;

import com.typesafe.config.ConfigUtil;
import io.milena.metadata.config.ConfigDefinitions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The settings of a node's files and command line, divided into what may be shared and what may
 * not. A value is shown only if its setting is known not to be a secret, so the settings of plugins
 * are hidden.
 *
 * @param shown every setting by name, with {@link #HIDDEN} in place of a hidden value
 * @param hidden the hidden values, which must also be removed from any other text that is shared
 */
public record ShareableSettings(SortedMap<String, String> shown, List<String> hidden) {

  public static final String HIDDEN = "[hidden]";

  private static final Pattern SECRET_NAME =
      Pattern.compile("(?i).*(secret|password|token|key|credentials?)");

  /**
   * Reads the settings as a node with these options would.
   *
   * @throws RuntimeException if a file cannot be read; the message may contain secrets
   */
  public static ShareableSettings of(StartOptions options, Map<String, String> environment) {
    Sources sources = Sources.of(options, environment);
    SortedMap<String, String> shown = new TreeMap<>();
    List<String> hidden = new ArrayList<>();
    Map<String, String> all = new HashMap<>(sources.kafka());
    sources
        .merged()
        .entrySet()
        .forEach(entry ->
            all.putIfAbsent(
                String.join(".", ConfigUtil.splitPath(entry.getKey())),
                String.valueOf(entry.getValue().unwrapped())));
    all.forEach((name, value) -> {
      if (isShareable(name)) {
        shown.put(name, value);
      } else {
        shown.put(name, HIDDEN);
        hidden.add(value);
      }
    });
    return new ShareableSettings(shown, hidden);
  }

  private static boolean isShareable(String name) {
    if (name.startsWith("milena.") || name.startsWith("akka.")) {
      return !SECRET_NAME.matcher(name).matches()
          && name.matches("[\\w-]+(\\.[\\w-]+)+")
          && NodeConfig.DEFAULTS.hasPathOrNull(name);
    }
    ConfigKey key = ConfigDefinitions.definition(ConfigResource.Type.BROKER, name);
    return key != null && key.type != ConfigDef.Type.PASSWORD;
  }
}
