package io.milena.sql.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerSettingsTest {

  @Test
  void separatesClientSettingsFromSessionDefaults() {
    ServerSettings settings =
        ServerSettings.of(
            Map.of(
                "bootstrap.servers",
                "a:1",
                "sasl.jaas.config",
                "secret",
                "ksql.streams.auto.offset.reset",
                "LATEST"));

    assertThat(settings.client()).containsOnlyKeys("bootstrap.servers", "sasl.jaas.config");
    assertThat(settings.sessionDefaults()).isEqualTo(Map.of("auto.offset.reset", "latest"));
    assertThat(settings.toString()).doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "listeners, http://0.0.0.0:8088, loopback",
    "listeners, https://127.0.0.1:8088, no TLS",
    "ksql.service.id, a/b, letters",
    "processing.guarantee, never, at_least_once or",
    "checkpoints.url, hdfs://a/b, s3://BUCKET",
    "checkpoints.url, file:relative, file:/DIR",
    "flink.url, flink:8081, REST API",
    "flink.url, http://flink:8081, need checkpoints.url",
    "parallelism, 129, from 1 to 128",
    "checkpoint.url, a, did you mean 'checkpoints.url'",
    "paralelism, 2, did you mean 'parallelism'",
    "checkpoints.history.ms, 1d, milliseconds",
    "pipeline.jars, a.jar, not a setting"
  })
  void rejectsInvalidSetting(String name, String value, String reason) {
    assertThatThrownBy(() -> ServerSettings.of(Map.of(name, value)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(reason);
  }
}
