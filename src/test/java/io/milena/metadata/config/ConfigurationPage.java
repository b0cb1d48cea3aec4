package io.milena.metadata.config;

import static io.milena.docs.Markdown.code;
import static io.milena.docs.Markdown.text;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import io.milena.docs.Markdown;
import io.milena.metadata.config.TopicConfigDefinitions.NodeSynonym;
import io.milena.metadata.config.UnsupportedNodeConfigs.Entry;
import io.milena.metadata.config.UnsupportedNodeConfigs.Treatment;
import java.io.File;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;

/** Generates the configuration reference from the definitions that a node uses. */
public final class ConfigurationPage {
  private static final String INTRODUCTION =
      """
      # Configuration

      Every setting that exists in Kafka has Kafka's name, and Milena's own settings begin with `milena.`. A node reads these sources, of which
      later ones take precedence:

      1. `config/milena.conf` in the installation directory
      2. `milena.conf` in the data directory, where the first start [saves the node's identity](../operations/run-a-cluster.md#changing-settings)
      3. the file given with `--config`: HOCON, or a Kafka `server.properties` file
      4. `-o key=value` and the other options of [`bin/milena start`](cli.md#start)
      5. for dynamic settings, the values that AlterConfigs stored for all nodes, and then those for this node

      The JVM's flags are in `config/jvm.options`. `MILENA_HEAP` sets the heap size, and `MILENA_OPTS` adds flags.

      Contents: [Milena settings](#milena-settings), [node settings](#node-settings), [topic settings](#topic-settings),
      [group settings](#group-settings), [rejected](#rejected-node-settings), [delegated](#delegated-node-settings) and
      [ignored](#ignored-node-settings) node settings.
      """;

  /** The sections of reference.conf that connect Milena to Akka, and are not meant for users. */
  private static final Set<String> INTERNAL = Set.of("milena.journal", "milena.snapshot-store");

  /** For the topic settings without a node synonym, a node setting of the same feature. */
  private static final Map<String, String> FEATURES =
      Map.of("errors.deadletterqueue.group.enable", "errors.deadletterqueue.topic.name.prefix");

  private ConfigurationPage() {}

  /** Returns the page. */
  public static Markdown generate() {
    Markdown page = new Markdown().block(INTRODUCTION);
    List<List<String>> own = new ArrayList<>();
    addOwnSettings(
        own,
        "milena",
        ConfigFactory.parseFile(new File("src/main/resources/reference.conf")).getObject("milena"));
    page.block("## Milena settings\n\nA change takes effect when the node restarts.")
        .table(own, "Name", "Default", "Description");
    page.block(
            """
            ## Node settings

            A node honors these broker settings of Kafka. *Dynamic* ones can be changed at runtime with AlterConfigs, for one node or for all.
            *Per listener* ones can be changed at runtime with the prefix `listener.name.NAME.`. The others require a restart.
            """)
        .table(
            rows(ConfigDefinitions.node(), ConfigurationPage::nodeRow),
            "Name",
            "Type and values",
            "Default",
            "Update",
            "Description");
    page.block(
            """
            ## Topic settings

            Set these with `bin/milena topics create` or `topics alter`. A setting that a topic does not override takes the value of its node
            setting. All are honored, except where the description states otherwise.
            """)
        .table(
            rows(ConfigDefinitions.topic(), ConfigurationPage::topicRow),
            "Name",
            "Type and values",
            "Default",
            "Node setting",
            "Description");
    page.block("## Group settings\n\nSet these with AlterConfigs on the group.")
        .table(
            rows(ConfigDefinitions.group(), ConfigurationPage::groupRow),
            "Name",
            "Type and values",
            "Default",
            "Description");
    page.block(
            """
            ## Rejected node settings

            These settings impose a restriction or give a guarantee that a node does not implement. Any value other than an empty one, or one
            that is shown here, stops the startup and is rejected by AlterConfigs. A `*` matches any text.
            """)
        .table(unsupported(Treatment.REJECTED), "Reason", "Names");
    page.block("## Delegated node settings\n\nA node does not interpret these settings itself.")
        .table(unsupported(Treatment.DELEGATED), "Reason", "Names");
    return page.block(
            """
            ## Ignored node settings

            These settings only tune Kafka's implementation, or belong to a feature that cannot be used. A node accepts them, and lists them in
            its log at startup.
            """)
        .table(unsupported(Treatment.IGNORED), "Reason", "Names");
  }

  private static void addOwnSettings(List<List<String>> rows, String path, ConfigObject section) {
    new TreeMap<>(section)
        .forEach((key, value) -> {
          String name = path + "." + key;
          if (!(value instanceof ConfigObject nested)) {
            String comment =
                value.origin().comments().stream()
                    .map(String::strip)
                    .collect(Collectors.joining(" "));
            if (comment.isEmpty()) {
              throw new AssertionError(name + " needs a comment in reference.conf");
            }
            rows.add(List.of(code(name), code(ownDefault(value)), text(comment)));
          } else if (!INTERNAL.contains(name)) {
            addOwnSettings(rows, name, nested);
          }
        });
  }

  private static String ownDefault(ConfigValue value) {
    return value.unwrapped() == null || (value instanceof ConfigList list && list.isEmpty())
        ? ""
        : value.unwrapped().toString();
  }

  private static List<List<String>> rows(
      ConfigDef definitions, Function<ConfigKey, Optional<List<String>>> row) {
    return definitions.configKeys().values().stream()
        .filter(key -> !key.internalConfig)
        .sorted(Comparator.comparing(key -> key.name))
        .flatMap(key -> row.apply(key).stream())
        .toList();
  }

  private static Optional<List<String>> nodeRow(ConfigKey key) {
    if (UnsupportedNodeConfigs.find(key.name).isPresent()) {
      return Optional.empty();
    }
    String update =
        NodeConfigDefinitions.isDynamic(key.name)
            ? "dynamic"
            : NodeConfigDefinitions.isDynamic("listener.name.any." + key.name)
                ? "per listener"
                : "";
    return row(key, update, description(key.documentation));
  }

  private static Optional<List<String>> topicRow(ConfigKey key) {
    Optional<String> synonym =
        TopicConfigDefinitions.SYNONYMS.getOrDefault(key.name, List.of()).stream()
            .map(NodeSynonym::name)
            .findFirst();
    // The definitions of Kafka's topic settings hold Kafka's own text, which is long and is HTML.
    String description =
        synonym
            .filter(_ -> !key.name.equals(ConfigDefinitions.DURABILITY))
            .map(NodeConfigDefinitions::definition)
            .orElse(key)
            .documentation;
    return row(
        key,
        code(synonym.orElse("")),
        status(synonym.orElse(FEATURES.getOrDefault(key.name, ""))).orElse(text(description)));
  }

  private static Optional<List<String>> groupRow(ConfigKey key) {
    // No setting of a group type has an effect while that type is unsupported. Dead letters
    // (errors.*) belong to share groups.
    String type = key.name.split("\\.")[0].replace("errors", "share");
    return row(
        key,
        status(GroupConfigDefinitions.nodeSynonym(key.name))
            .or(() -> status("group." + type + ".session.timeout.ms"))
            .orElse(description(key.documentation)));
  }

  /** Describes why a setting is not honored; empty if its node setting is. */
  private static Optional<String> status(String nodeSetting) {
    return UnsupportedNodeConfigs.find(nodeSetting)
        .map(entry ->
            (entry.treatment() == Treatment.REJECTED
                    ? "**Rejected** if enabled: "
                    : "**Ignored**: ")
                + text(entry.reason())
                + ".");
  }

  private static Optional<List<String>> row(ConfigKey key, String... otherCells) {
    String values =
        key.validator == null ? "" : " " + code(key.validator.toString().replace("null, ", ""));
    String value =
        key.defaultValue == null ? "" : ConfigDef.convertToString(key.defaultValue, key.type);
    return Optional.of(
        Stream.concat(
                Stream.of(
                    code(key.name), key.type.name().toLowerCase(Locale.ROOT) + values, code(value)),
                Stream.of(otherCells))
            .toList());
  }

  private static List<List<String>> unsupported(Treatment treatment) {
    Map<String, List<String>> namesByReason = new LinkedHashMap<>();
    for (Entry entry : UnsupportedNodeConfigs.all()) {
      if (entry.treatment() == treatment) {
        String values = entry.harmless().isEmpty() ? "" : "=" + String.join("|", entry.harmless());
        namesByReason
            .computeIfAbsent(entry.reason(), _ -> new ArrayList<>())
            .add(code(entry.pattern() + values));
      }
    }
    return namesByReason.entrySet().stream()
        .map(group -> List.of(text(group.getKey()), String.join(", ", group.getValue())))
        .toList();
  }

  /** Kafka marks code with HTML. */
  private static String description(String documentation) {
    return text(documentation.replaceAll("</?code>", "`"));
  }
}
