package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.notation.InputException;
import io.milena.connect.pipeline.message.WorkerRequest;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LiteralSecretsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a.properties | database.password = sesame
          a.properties | # database.password = sesame
          a.properties | connection.url = jdbc:postgresql://db/shop?password=sesame
          a.properties | connection.url = https://ana:sesame@search
          a.properties | producer.override.sasl.jaas.config = M required password="sesame";
          a.json       | {"config": {"connection.api.key": "sesame"}}
          a.json       | {"tasks.max": 1,, "database.password": "sesame"}
          a.yaml       | database.password: sesame
          """)
  void noRequestCarriesALiteralSecret(String name, String line) {
    assertThatThrownBy(() -> request(name, "\n" + line))
        .isInstanceOf(InputException.class)
        .hasMessageContainingAll(name + ":2: ", "${env:NAME}")
        .hasMessageNotContaining("sesame");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          database.password = ${env:PASSWORD}
          database.password = [hidden]
          database.password =
          use.secret = false
          connection.url = https://ana:${file:/run/secrets:search}@search
          value.converter.basic.auth.user.info = ana:${env:PASSWORD}
          producer.override.sasl.jaas.config = M required useKeyTab=true;
          tasks.max = 1 # The password: see the vault
          """)
  void referencesAndOtherSettingsAreSent(String line) {
    assertThat(request("a.properties", line).files()).hasSize(1);
  }

  private static WorkerRequest request(String name, String text) {
    return WorkerRequest.of(
        WorkerRequest.Action.DRY_RUN, "", List.of(new PipelineFile("", name, text)));
  }
}
