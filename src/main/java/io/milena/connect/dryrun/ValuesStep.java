package io.milena.connect.dryrun;

import static io.milena.connect.pipeline.Finding.Step.VALUES;

import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfos;
import org.apache.kafka.connect.runtime.rest.entities.ConfigValueInfo;
import org.apache.kafka.connect.util.FutureCallback;

/**
 * Step 2: runs Connect's validation. Connectors test their connection only if all values are valid,
 * so validation is repeated without the invalid values.
 */
final class ValuesStep {

  private static final Pattern PLUGIN_SETTING =
      Pattern.compile("(transforms|predicates|\\w+\\.converter)(\\..*)?");

  /**
   * The valid values of JDBC sink settings. Debezium's JDBC sink does not declare them, so its own
   * validation accepts misspelled values.
   */
  private static final Map<String, List<String>> JDBC_CHOICES =
      Map.of(
          "insert.mode", List.of("insert", "upsert", "update"),
          "primary.key.mode",
              List.of("none", "kafka", "record_key", "record_value", "record_header"));

  private final PipelineDryRun dryRun;

  ValuesStep(PipelineDryRun dryRun) {
    this.dryRun = dryRun;
  }

  void run() throws ExecutionException, InterruptedException {
    if (dryRun.connector().getClass().getName().startsWith("io.debezium.connector.jdbc.")) {
      JDBC_CHOICES.forEach(this::checkChoice);
    }
    Map<String, String> settings = new HashMap<>(dryRun.settings);
    // If a class is missing, Connect reports nothing else.
    if (dryRun.isFaulty(
        setting -> setting.matches("transforms|predicates|.*\\.(type|converter)"))) {
      settings.keySet().removeIf(PLUGIN_SETTING.asMatchPredicate());
    }
    Set<String> wrong = new HashSet<>();
    validate(settings)
        .forEach((setting, message) -> {
          if (ConnectionStep.isConnectionError(message)) {
            ConnectionStep.reportFailure(dryRun, setting, message);
          } else {
            wrong.add(setting);
            dryRun.fault(VALUES, setting, explained(setting, message));
          }
        });
    if (wrong.isEmpty()
        || dryRun.hasFault(Finding.Step.CONNECTION)
        || dryRun.isFaulty(ConnectionStep::isConnectionSetting)) {
      return;
    }
    settings.keySet().removeAll(wrong);
    wrong.stream().filter(this::hasNoDefault).forEach(setting -> settings.put(setting, "1"));
    validate(settings)
        .forEach((setting, message) -> {
          if (ConnectionStep.isConnectionError(message)) {
            ConnectionStep.reportFailure(dryRun, setting, message);
          }
        });
  }

  private void checkChoice(String setting, List<String> choices) {
    String value = dryRun.setting(setting);
    if (!value.isEmpty() && choices.stream().noneMatch(value::equalsIgnoreCase)) {
      dryRun.fault(
          VALUES,
          setting,
          "%s is '%s': choose one of %s".formatted(setting, value, String.join(", ", choices)));
    }
  }

  private boolean hasNoDefault(String setting) {
    ConfigDef.ConfigKey key = dryRun.connector().config().configKeys().get(setting);
    return key != null && (!key.hasDefault() || key.defaultValue == null);
  }

  private String explained(String setting, String message) {
    ConfigDef.ConfigKey key = dryRun.connector().config().configKeys().get(setting);
    if (!dryRun.settings.containsKey(setting) && message.contains("required")) {
      String meaning =
          key == null || key.documentation == null
              ? ""
              : ". " + key.documentation.split("\\.\\s", 2)[0];
      return setting + " is missing: add it" + meaning;
    }
    return (message.contains(setting) ? "" : setting + ": ") + Causes.summary(message);
  }

  /** Returns the first validation error of each setting. */
  private Map<String, String> validate(Map<String, String> settings)
      throws ExecutionException, InterruptedException {
    FutureCallback<ConfigInfos> callback = new FutureCallback<>();
    dryRun.worker.herder().validateConnectorConfig(settings, callback, false);
    Map<String, String> problems = new TreeMap<>();
    for (ConfigInfo each : dryRun.<ConfigInfos>inConnector(callback::get).configs()) {
      ConfigValueInfo value = each.configValue();
      if (value != null && !value.errors().isEmpty()) {
        problems.put(value.name(), String.valueOf(value.errors().getFirst()));
      }
    }
    return problems;
  }
}
