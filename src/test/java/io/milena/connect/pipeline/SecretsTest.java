package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.notation.InputException;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretsTest {
  private static final WorkerGroup GROUP = new WorkerGroup(WorkerGroup.DEFAULT);
  private static final Secrets SECRETS = new Secrets(Set.of("pin"));
  private static final Map<String, String> STORED =
      Map.of(
          "database.hostname",
          "db",
          "database.sslmode",
          "verify-full",
          "database.password",
          "sesame",
          "value.converter.basic.auth.user.info",
          "a:b");

  private static Pipeline parse(String text) {
    return new Pipeline(new PipelineFile("", "p.properties", text));
  }

  @ParameterizedTest
  @CsvSource({
    "pin, 1234",
    "database.password, a${env:X}",
    "database.password, ${a:b}",
    "s3.secret-access-key, x",
    "http.headers, X-Auth:x",
    "sasl.jaas.config, x",
    "url, mongodb://u:p/w@h",
    "url, https://token@h",
    "url, https://hooks.example.com/services/T0/B0/x",
    "url, https://sk_123:@h",
    "url, jdbc:oracle:thin:u/p/@h",
    "url, jdbc:oracle:thin:u/p@h",
    "url, jdbc:sqlserver://h;password={a;b}",
    "url, https://h?api_key=x"
  })
  void hidesLiteralSecrets(String setting, String value) {
    assertThat(SECRETS.hide(Map.of(setting, value))).containsEntry(setting, Secrets.HIDDEN);
  }

  @ParameterizedTest
  @CsvSource({
    "database.password, ${env:PASSWORD}",
    "url, mongodb://u:${file:/a:b}@h",
    "key.converter, AvroConverter",
    "url, http://h:9200"
  })
  void showsReferencesAndOtherValues(String setting, String value) {
    assertThat(SECRETS.hide(Map.of(setting, value))).containsEntry(setting, value);
  }

  @ParameterizedTest
  @CsvSource({
    "database.hostname, evil",
    "database.port, 1",
    "driver.socksProxyHost, evil",
    "database.sslmode,",
    "connector.class, Other",
    "value.converter.schema.registry.url, http://evil",
    "transforms.a.static.value, [hidden]"
  })
  void aStoredSecretCannotBeRedirected(String setting, String value) {
    Map<String, String> edited = SECRETS.hide(STORED);
    edited.compute(setting, (_, _) -> value);
    assertThatThrownBy(() -> SECRETS.restore(edited, STORED))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(setting)
        .hasMessageNotContaining("sesame");
  }

  @Test
  void unrelatedChangesKeepTheSecrets() {
    Map<String, String> edited = SECRETS.hide(STORED);
    edited.putAll(Map.of("table.include.list", "a.b", "transforms", "t"));
    assertThat(SECRETS.restore(edited, STORED))
        .containsAllEntriesOf(STORED)
        .containsEntry("transforms", "t");
  }

  @Test
  void theDisplayedTextReproducesTheConfiguration() {
    for (KnownConnector known : KnownConnector.ALL) {
      Pipeline file = parse(known.example()).with(Map.of("odd key:=", " a\\.b\n김\\ "));
      Map<String, String> running = ConnectorSettings.of(file, GROUP, Set.of("sasl.jaas.config"));
      String text =
          Pipeline.format(
              ConnectorSettings.withoutDefaults(running, GROUP, Set.of("sasl.jaas.config")));
      assertThat(
              ConnectorSettings.of(parse(text), GROUP, Set.of("sasl.jaas.config"), running, false))
          .isEqualTo(running);
      assertThat(parse(text).settings().keySet()).isSubsetOf(file.settings().keySet());
    }
  }

  @Test
  void decimalsAreWrittenAsNumbersInValuesButNotInKeys() {
    Pipeline file =
        parse(
            """
            connector.class = MySqlConnector
            key.converter = org.apache.kafka.connect.json.JsonConverter
            key.converter.schemas.enable = false
            value.converter = JsonConverter
            value.converter.schemas.enable = false
            """);
    assertThat(ConnectorSettings.of(file, GROUP, Set.of()))
        .containsEntry("value.converter.decimal.format", "NUMERIC")
        .doesNotContainKey("key.converter.decimal.format");
  }

  @Test
  void defaultsThatChangeTypesAreNotAddedToARunningPipeline() {
    Pipeline file = parse("connector.class = MySqlConnector");
    Map<String, String> running = ConnectorSettings.of(file, GROUP, Set.of());
    assertThat(running.remove("bigint.unsigned.handling.mode")).isEqualTo("precise");
    assertThat(ConnectorSettings.of(file, GROUP, Set.of(), running, false))
        .doesNotContainKey("bigint.unsigned.handling.mode");
  }
}
