package io.milena.connect.search;

import static java.util.Objects.requireNonNull;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
      } catch (ConnectException | IllegalArgumentException failure) {
        url.addErrorMessage(failure.getMessage());
      }
    }
    return new org.apache.kafka.common.config.Config(List.copyOf(values.values()));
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
