package io.milena.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.Spelling;
import io.milena.common.notation.InputException;
import io.milena.common.notation.SettingText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/** Converts the options {@code --config} and {@code --delete-config} for the Admin API. */
public final class ConfigOperations {

  private static final int MISSPELLED_LETTERS_MAX = 2;

  private ConfigOperations() {}

  /** Returns the operations that set some configurations and reset others to their defaults. */
  public static List<AlterConfigOp> of(Map<String, String> configs, List<String> deletedConfigs) {
    List<AlterConfigOp> operations = new ArrayList<>();
    withoutUnits(configs)
        .forEach((key, value) ->
            operations.add(
                new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    deletedConfigs.forEach(key ->
        operations.add(new AlterConfigOp(new ConfigEntry(key, ""), AlterConfigOp.OpType.DELETE)));
    return operations;
  }

  /**
   * Applies operations to a resource. As in Kafka, a node ignores the deletion of a setting that is
   * not set, so this method warns about it.
   *
   * @param own the source of the settings that were set for this resource
   * @param subject the resource as messages name it
   * @throws CliException without a change if such a name is similar to one that is set
   */
  public static void apply(
      Admin admin,
      ConfigResource resource,
      ConfigEntry.ConfigSource own,
      String subject,
      List<AlterConfigOp> operations,
      Output output) {
    List<String> deleted =
        operations.stream()
            .filter(each -> each.opType() == AlterConfigOp.OpType.DELETE)
            .map(each -> each.configEntry().name())
            .toList();
    if (!deleted.isEmpty()) {
      List<String> set =
          read(admin, resource, subject).entries().stream()
              .filter(each -> each.source() == own)
              .map(ConfigEntry::name)
              .toList();
      for (String name : deleted.stream().filter(each -> !set.contains(each)).toList()) {
        String problem = "--delete-config: %s is not set for %s".formatted(name, subject);
        Optional<String> similar = Spelling.nearest(name, set, MISSPELLED_LETTERS_MAX);
        if (similar.isPresent()) {
          throw CliException.usage(problem + ". Did you mean " + similar.get() + "?");
        }
        output.warning(problem);
      }
    }
    Failures.await(
        admin.incrementalAlterConfigs(Map.of(resource, operations)).all(),
        "change the configuration of " + subject);
  }

  /** Returns the settings of a resource, which errors call {@code subject}. */
  public static Config read(Admin admin, ConfigResource resource, String subject) {
    return Failures.await(
        admin.describeConfigs(List.of(resource)).values().get(resource),
        "read the configuration of " + subject);
  }

  /** Converts the values with units, such as {@code retention.ms=3d}. */
  public static Map<String, String> withoutUnits(Map<String, String> configs) {
    Map<String, String> converted = new LinkedHashMap<>();
    configs.forEach((name, value) -> {
      try {
        converted.put(name, SettingText.parse(name, value));
      } catch (InputException e) {
        throw CliException.usage(name + ": " + e.getMessage());
      }
    });
    return converted;
  }

  /**
   * Warns if the {@code min.insync.replicas} that was set promises more copies than a topic has.
   */
  public static void warnAboutMinInSync(
      Map<String, String> configs, String topic, IntSupplier replicationFactor, Output output) {
    String minimum = configs.get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
    if (minimum == null) {
      return;
    }
    try {
      int replicas = replicationFactor.getAsInt();
      if (replicas < Integer.parseInt(minimum.trim())) {
        output.warning(
            "topic '%s' has only %d replica(s), fewer than its min.insync.replicas: add some with 'bin/milena topics alter --replication-factor'"
                .formatted(topic, replicas));
      }
    } catch (CliException _) {
      // The change has succeeded, and does not require the permission to describe the topic.
    }
  }

  /** Prints the durations and sizes that were set, so that the user notices a forgotten unit. */
  public static void echo(Map<String, String> configs, Output output) {
    withoutUnits(configs)
        .forEach((name, value) -> {
          if (!output.isJson() && name.matches(".*\\.(ms|bytes)")) {
            output.note("  " + name + "=" + SettingText.describe(name, value));
          }
        });
  }

  /**
   * Prints the settings that are overridden, and optionally all others with their sources.
   *
   * @param report the JSON document to which the settings are added
   * @param own the source of the settings that were set for this resource
   */
  public static void print(
      Collection<ConfigEntry> entries,
      ConfigEntry.ConfigSource own,
      boolean withInherited,
      ObjectNode report,
      Output output) {
    ObjectNode values = report.putObject("configs");
    List<String> lines = new ArrayList<>();
    for (ConfigEntry entry :
        entries.stream().sorted(Comparator.comparing(ConfigEntry::name)).toList()) {
      if (entry.source() == own || withInherited) {
        values.put(entry.name(), entry.value());
        String value =
            entry.isSensitive()
                ? "[hidden]"
                : SettingText.describe(entry.name(), Objects.requireNonNullElse(entry.value(), ""));
        String source =
            switch (entry.source()) {
              case STATIC_BROKER_CONFIG -> " (set at startup)";
              case DYNAMIC_DEFAULT_BROKER_CONFIG -> " (set for all nodes)";
              default -> " (default)";
            };
        lines.add(entry.name() + "=" + value + (entry.source() == own ? "" : source));
      }
    }
    if (output.isJson()) {
      output.json(report);
    } else if (lines.isEmpty()) {
      output.note("there are only default settings: add --all to show them");
    } else {
      lines.forEach(output::line);
    }
  }
}
