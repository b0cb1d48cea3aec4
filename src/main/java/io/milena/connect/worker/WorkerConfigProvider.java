package io.milena.connect.worker;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.provider.ConfigProvider;

/**
 * Provides {@code ${worker:bootstrap.servers}} and the worker's authentication settings to
 * connectors that create their own clients, so that the worker's password is not stored in their
 * configuration.
 */
public final class WorkerConfigProvider implements ConfigProvider {

  private final Map<String, String> values = new HashMap<>();

  @Override
  public void configure(Map<String, ?> parameters) {
    parameters.forEach((name, value) -> values.put(name, String.valueOf(value)));
  }

  @Override
  public ConfigData get(String path) {
    return new ConfigData(Map.copyOf(values));
  }

  @Override
  public ConfigData get(String path, Set<String> keys) {
    return new ConfigData(
        keys.stream()
            .filter(values::containsKey)
            .collect(Collectors.toMap(key -> key, values::get)));
  }

  @Override
  public void close() {}
}
