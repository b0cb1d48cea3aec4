package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.settings.component.ReplicaSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "producer.id.expiration.check.interval.ms, 500, 500",
    "producer.id.expiration.check.interval.ms, 900000, 300000",
    "log.retention.check.interval.ms, 900000, 900000"
  })
  void maintenanceRunsAtTheShorterInterval(String setting, String value, long expectedMs) {
    var options =
        new StartOptions(
            Path.of("data"),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Map.of(setting, value));

    assertThat(ReplicaSettings.intervals(NodeConfig.load(options)).maintain())
        .hasMillis(expectedMs);
  }
}
