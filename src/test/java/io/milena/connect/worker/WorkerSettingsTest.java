package io.milena.connect.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.connect.pipeline.WorkerDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorkerSettingsTest {

  private static Map<String, String> of(Map<String, String> given) {
    return WorkerSettings.of(given, new WorkerDirectory(Path.of("unused")));
  }

  @ParameterizedTest
  @CsvSource({
    "security.protocol, SASL_SSL",
    "listeners, http://:8083",
    "listeners, http://127.0.0.1.example:8083",
    "admin.listeners, http://0.0.0.0:8084"
  })
  void restPortThatWouldExposePermissionsRequiresPassword(String setting, String value) {
    for (String none : List.of("", "${env:MILENA_NOT_SET}")) {
      assertThatThrownBy(() -> of(Map.of(setting, value, WorkerDirectory.REST_PASSWORD, none)))
          .hasMessageContaining("set milena.rest.password");
    }
    assertThat(of(Map.of(setting, value, WorkerDirectory.REST_PASSWORD, "sesame")))
        .containsEntry(setting, value);
  }

  @Test
  void customRestExtensionDoesNotReplaceGuard() {
    assertThat(of(Map.of("rest.extension.classes", "a.Mine")))
        .containsEntry("rest.extension.classes", "a.Mine," + RestGuard.class.getName());
  }

  /**
   * With Kafka's default of one minute, a new sink would show no offsets and no lag for that long.
   */
  @Test
  void offsetsAreCommittedWithinSeconds() {
    assertThat(Integer.parseInt(of(Map.of()).get("offset.flush.interval.ms"))).isLessThan(10_000);
  }
}
