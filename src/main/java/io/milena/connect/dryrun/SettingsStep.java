package io.milena.connect.dryrun;

import static io.milena.connect.pipeline.Finding.Severity.ERROR;
import static io.milena.connect.pipeline.Finding.Severity.WARNING;
import static io.milena.connect.pipeline.Finding.Step.SETTINGS;

import io.milena.common.Spelling;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.LiteralSecrets;
import io.milena.connect.pipeline.Pipeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.SinkConnectorConfig;
import org.apache.kafka.connect.runtime.SourceConnectorConfig;
import org.apache.kafka.connect.runtime.distributed.DistributedConfig;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.runtime.isolation.PluginDesc;
import org.apache.kafka.connect.runtime.isolation.Plugins;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/**
 * Step 1: finds mistakes that Connect would silently ignore, or would report with a long dump of
 * Java objects.
 */
final class SettingsStep {

  /**
   * The setting that lists settings that are valid although the connector does not declare them.
   */
  private static final String UNCHECKED = "milena.unchecked";

  private static final int MISSPELT_LETTERS_MAX = 2;
  private static final List<String> CONVERTERS =
      List.of("key.converter", "value.converter", "header.converter");

  /** The settings that are passed through to clients, drivers and libraries. */
  private static final Pattern PASSED_THROUGH =
      Pattern.compile(
          "((producer|consumer|admin)\\.override|(key|value|header)\\.converter|topic\\.creation|schema\\.history\\.internal"
              + "|post\\.processors|signal\\.(kafka|consumer)|driver|hibernate|iceberg|(source|target)\\.(cluster|consumer|producer|admin))\\..*"
              // Options of JDBC drivers are written in camel case.
              + "|database\\.[a-z]+[A-Z]\\w*"
              // Debezium's transform reads it without declaring it.
              + "|.*\\.replace\\.null\\.with\\.default");

  private final PipelineDryRun dryRun;
  private final Map<String, String> written;
  private final Set<String> known =
      new TreeSet<>(
          Set.of(UNCHECKED, SourceSamples.ALLOWED, ExactCopy.ENABLED, ExactCopy.DROPPED_COLUMNS));

  /** The prefixes of plugins that are not installed, whose settings cannot be checked. */
  private final List<String> unknownPrefixes = new ArrayList<>();

  SettingsStep(PipelineDryRun dryRun) {
    this.dryRun = dryRun;
    written = dryRun.pipeline.settings();
  }

  void run() {
    resolveVariables();
    CONVERTERS.forEach(this::checkConverter);
    learn("transforms", dryRun.worker.plugins().transformations());
    learn("predicates", dryRun.worker.plugins().predicates());
    if (!dryRun.hasConnector()) {
      dryRun.fault(SETTINGS, Pipeline.CONNECTOR, noConnector());
      return;
    }
    warnOfInexactValues();
    known.addAll(dryRun.connector().config().names());
    known.addAll(
        (dryRun.isSink() ? SinkConnectorConfig.configDef() : SourceConnectorConfig.configDef())
            .names());
    known.addAll(Pipeline.items(written, UNCHECKED));
    written.keySet().stream()
        .filter(setting ->
            !known.contains(setting)
                && !dryRun.pipeline.isExplained(setting)
                && unknownPrefixes.stream().noneMatch(setting::startsWith))
        .forEach(this::unknown);
  }

  private void resolveVariables() {
    Map<String, ConfigProvider> providers = dryRun.worker.providers();
    try {
      dryRun.settings.replaceAll((setting, value) -> resolve(providers, setting, value));
      resolveRunning(providers);
    } finally {
      providers.forEach((name, provider) -> Utils.closeQuietly(provider, name));
    }
  }

  private void resolveRunning(Map<String, ConfigProvider> providers) {
    try {
      dryRun.running.putAll(new ConfigTransformer(providers).transform(dryRun.running).data());
    } catch (KafkaException _) {
      // The new file may be the fix for a variable that cannot be resolved.
    }
  }

  private String resolve(Map<String, ConfigProvider> providers, String setting, String value) {
    if (Pipeline.isSecret(setting) && value.matches("\\$\\{\\w+}")) {
      dryRun.add(
          SETTINGS,
          WARNING,
          setting,
          "%s is used literally: write %s".formatted(value, value.replace("{", "{env:")));
    } else if (LiteralSecrets.isLiteral(setting, value)) {
      // A secret that is stored already must not prevent other changes.
      boolean isNewInTopic =
          dryRun.worker.settings() instanceof DistributedConfig
              && !value.equals(dryRun.running.get(setting));
      dryRun.add(
          SETTINGS,
          isNewInTopic ? ERROR : WARNING,
          setting,
          "%s has a secret in clear text: %s".formatted(setting, LiteralSecrets.REMEDY));
    }
    try {
      String resolved =
          new ConfigTransformer(providers)
              .transform(Map.of(setting, value))
              .data()
              .getOrDefault(setting, value);
      Matcher left = ConfigTransformer.DEFAULT_PATTERN.matcher(resolved);
      if (left.find() && providers.containsKey(left.group(1))) {
        dryRun.fault(
            SETTINGS,
            setting,
            left.group(1).equals("env")
                ? "%s is not in the worker's environment: export it and restart the worker, or write ${file:PATH:KEY}"
                    .formatted(left.group(4))
                : "the worker cannot resolve %s: a secrets file must contain lines of KEY=VALUE"
                    .formatted(left.group()));
      }
      return resolved;
    } catch (KafkaException failure) {
      dryRun.fault(
          SETTINGS,
          setting,
          Causes.summary(failure)
              + ": specify the absolute path of a file on the worker's machine");
      return value;
    }
  }

  private void checkConverter(String converter) {
    if (written.containsKey(converter)) {
      Plugins plugins = dryRun.worker.plugins();
      learnPlugin(
          converter,
          converter + ".",
          converter.startsWith("header") ? plugins.headerConverters() : plugins.converters());
      return;
    }
    written.keySet().stream()
        .filter(setting -> setting.startsWith(converter + "."))
        .forEach(setting ->
            dryRun.fault(
                SETTINGS,
                setting,
                "%s has no effect unless %s is set here too: add '%s = JsonConverter'"
                    .formatted(setting, converter, converter)));
  }

  private void warnOfInexactValues() {
    ExactCopy.warning(dryRun.settings).ifPresent(text -> dryRun.add(SETTINGS, WARNING, "", text));
    if (!dryRun.setting(ExactCopy.ENABLED).matches("(?i)|true|false")) {
      dryRun.fault(SETTINGS, ExactCopy.ENABLED, ExactCopy.ENABLED + " must be true or false");
    }
    ConnectorSettings.exactValues(written)
        .forEach((setting, value) -> {
          if (!dryRun.settings.containsKey(setting)) {
            dryRun.add(
                SETTINGS,
                WARNING,
                setting,
                "this pipeline runs without %s = %s, so some values may differ from those in the database: add the setting once its schemas and indexes accept the changed types"
                    .formatted(setting, value));
          }
        });
    if (DebeziumSettings.omitsColumnTypes(written)) {
      dryRun.add(
          SETTINGS,
          WARNING,
          "value.converter.schemas.enable",
          "without schemas, dates and times arrive as numbers, and a sink rounds decimals to about"
              + " 16 digits and overflows on integers beyond 64 bits: keep schemas.enable = true,"
              + " or use AvroConverter");
    }
  }

  private void learn(String kind, Set<? extends PluginDesc<?>> installed) {
    for (String alias : Pipeline.items(written, kind)) {
      String prefix = kind + "." + alias + ".";
      Stream.of("type", "predicate", "negate", "plugin.version")
          .forEach(each -> known.add(prefix + each));
      if (written.containsKey(prefix + "type")) {
        learnPlugin(prefix + "type", prefix, installed);
      } else {
        unknownPrefixes.add(prefix);
        dryRun.fault(SETTINGS, kind, "'%s' has no class: add %stype".formatted(alias, prefix));
      }
    }
  }

  private void learnPlugin(String setting, String prefix, Set<? extends PluginDesc<?>> installed) {
    String name = dryRun.setting(setting);
    try {
      definition(dryRun.plugin(name)).names().forEach(each -> known.add(prefix + each));
    } catch (ClassNotFoundException | KafkaException _) {
      unknownPrefixes.add(prefix);
      List<String> classes = installed.stream().map(PluginDesc::className).toList();
      dryRun.fault(
          SETTINGS,
          setting,
          "the worker has no %s: %s"
              .formatted(
                  name,
                  nearest(name, classes)
                      .or(() -> nearest(name + "$Value", classes))
                      .map(intended -> "did you mean " + intended + "?")
                      .orElse(
                          "run 'bin/milena connect install GROUP:ARTIFACT:VERSION' or 'bin/milena"
                              + " connect install FILE.jar', and restart the worker")));
    }
  }

  private ConfigDef definition(Object plugin) {
    try (LoaderSwap _ =
        dryRun.worker.plugins().withClassLoader(plugin.getClass().getClassLoader())) {
      ConfigDef definition =
          switch (plugin) {
            case Transformation<?> transform -> transform.config();
            case Predicate<?> predicate -> predicate.config();
            case Converter converter -> converter.config();
            default -> null;
          };
      return definition == null ? new ConfigDef() : definition;
    }
  }

  private String noConnector() {
    String name = dryRun.setting(Pipeline.CONNECTOR);
    if (name.isEmpty()) {
      return "connector.class is missing: 'bin/milena connect example NAME' prints an example file";
    }
    Optional<String> installed =
        nearest(
            name,
            dryRun.worker.plugins().connectors().stream().map(PluginDesc::className).toList());
    Optional<String> suggestion =
        KnownConnector.named(name)
            .map(each -> each.classes().getFirst())
            .or(() ->
                nearest(
                    name,
                    KnownConnector.ALL.stream().flatMap(each -> each.classes().stream()).toList()));
    String missing = "the worker has no connector " + name + ". ";
    if (installed.isPresent()) {
      return missing + "Did you mean " + installed.get() + "?";
    }
    return missing
        + suggestion
            .filter(each -> !name.endsWith(each))
            .map(each -> "Did you mean " + each + "? ")
            .orElse("")
        + "Run 'bin/milena connect install %s' and restart the worker"
            .formatted(
                suggestion
                    .flatMap(KnownConnector::ofClass)
                    .map(KnownConnector::name)
                    .orElse("GROUP:ARTIFACT:VERSION"));
  }

  private static Optional<String> nearest(String name, List<String> classes) {
    Map<String, String> bySimpleName = new TreeMap<>();
    classes.forEach(each -> bySimpleName.put(KnownConnector.simpleName(each), each));
    return Spelling.nearest(
            KnownConnector.simpleName(name), bySimpleName.keySet(), MISSPELT_LETTERS_MAX)
        .map(bySimpleName::get);
  }

  private void unknown(String setting) {
    String[] words = setting.split("\\.");
    Optional<String> suggestion = Spelling.nearest(setting, known, MISSPELT_LETTERS_MAX);
    if (suggestion.isPresent()) {
      dryRun.fault(
          SETTINGS,
          setting,
          "unknown setting %s: did you mean %s? (If it is correct, list it in %s)"
              .formatted(setting, suggestion.get(), UNCHECKED));
      // Apply the likely correction, so that the other steps can find further errors.
      dryRun.settings.putIfAbsent(suggestion.get(), dryRun.setting(setting));
    } else if (setting.matches("(transforms|predicates)\\..+\\..+")
        && !Pipeline.items(written, words[0]).contains(words[1])) {
      dryRun.add(
          SETTINGS,
          WARNING,
          setting,
          "%s has no effect: add '%s' to %s".formatted(setting, words[1], words[0]));
    } else if (!PASSED_THROUGH.matcher(setting).matches()) {
      dryRun.add(
          SETTINGS,
          WARNING,
          setting,
          "%s is not among the declared settings and is probably ignored: check whether the connector's manual names a successor or, if it is correct, list it in %s"
              .formatted(setting, UNCHECKED));
    }
  }
}
