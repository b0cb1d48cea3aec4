package io.milena.connect.search;

import static java.util.Objects.requireNonNull;

import io.milena.connect.pipeline.Pipeline;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkConnector;

/**
 * Keeps a search index in sync with topics. Each key has one document, which a tombstone deletes.
 */
public final class SearchSinkConnector extends SinkConnector {

  static final String VERSION = "1";

  private Map<String, String> settings = Map.of();

  @Override
  public ConfigDef config() {
    return SearchSettings.definition();
  }

  /** Validates the settings, and tests the connection if its settings are valid. */
  @Override
  public org.apache.kafka.common.config.Config validate(Map<String, String> given) {
    Map<String, ConfigValue> values = config().validateAll(given);
    ConfigValue url = requireNonNull(values.get(SearchSettings.URL));
    if (url.errorMessages().isEmpty()) {
      Map<String, String> credentials = new HashMap<>(given);
      credentials.keySet().removeIf(setting -> !setting.startsWith("connection."));
      try (SearchEngine engine = new SearchEngine(new SearchSettings(credentials))) {
        engine.checkConnection();
        rejectSharing(values, given);
        rejectDataStreams(engine, given, requireNonNull(values.get(SearchSettings.INDEX)));
      } catch (ConnectException | IllegalArgumentException failure) {
        url.addErrorMessage(failure.getMessage());
      }
    }
    return new org.apache.kafka.common.config.Config(List.copyOf(values.values()));
  }

  /** Rejects what the settings alone reveal. The tasks detect the other cases. */
  private static void rejectSharing(Map<String, ConfigValue> values, Map<String, String> given) {
    ConfigValue index = requireNonNull(values.get(SearchSettings.INDEX));
    List<String> topics = Pipeline.items(given, "topics");
    if (topics.size() > 1
        && !String.valueOf(index.value()).contains("{topic}")
        && values.values().stream().allMatch(value -> value.errorMessages().isEmpty())
        && new SearchSettings(given).isIndexExclusive()) {
      index.addErrorMessage(
          "equal keys of the topics %s would overwrite each other in index %s: %s"
              .formatted(String.join(", ", topics), index.value(), SearchSettings.SHARING_REMEDY));
    }
  }

  private static void rejectDataStreams(
      SearchEngine engine, Map<String, String> given, ConfigValue index) {
    String pattern = String.valueOf(index.value());
    boolean isRouted =
        given.values().stream().anyMatch(value -> value != null && value.endsWith("Router"));
    Stream<String> names =
        pattern.contains("{topic}")
            ? Pipeline.items(given, "topics").stream()
                .filter(_ -> !isRouted)
                .map(topic -> pattern.replace("{topic}", topic.toLowerCase(Locale.ROOT)))
            : Stream.of(pattern);
    names
        .filter(engine::isDataStream)
        .findFirst()
        .ifPresent(name ->
            index.addErrorMessage(
                "%s is a data stream, in which documents cannot be replaced or deleted: set index to the name of a regular index"
                    .formatted(name)));
  }

  @Override
  public void start(Map<String, String> given) {
    settings = given;
  }

  @Override
  public Class<? extends Task> taskClass() {
    return SearchSinkTask.class;
  }

  @Override
  public List<Map<String, String>> taskConfigs(int tasksMax) {
    return Collections.nCopies(tasksMax, settings);
  }

  @Override
  public void stop() {}

  @Override
  public String version() {
    return VERSION;
  }
}
