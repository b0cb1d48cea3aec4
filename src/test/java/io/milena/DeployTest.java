package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Tests the Helm chart as far as that is possible without Helm; see also HelmChartIT. */
class DeployTest {

  private static final Path CHART = Path.of("deploy/helm/milena");
  private static final ObjectMapper JSON = new ObjectMapper();

  private static JsonNode yaml(String file) throws IOException {
    return JSON.valueToTree(new Yaml().load(Files.readString(CHART.resolve(file))));
  }

  @Test
  void chartHasTheVersionOfTheProject() throws IOException {
    JsonNode chart = yaml("Chart.yaml");

    assertThat(chart.path("version")).isEqualTo(chart.path("appVersion"));
    assertThat(Files.readString(Path.of("pom.xml")))
        .containsPattern("</artifactId>\\s*<version>\\Q" + chart.path("version").asText() + "\\E<");
  }

  @Test
  void schemaAllowsEveryDocumentedValue() throws IOException {
    assertAllowed(yaml("values.yaml"), JSON.readTree(CHART.resolve("values.schema.json").toFile()));
  }

  private static void assertAllowed(JsonNode values, JsonNode schema) {
    if (schema.has("properties")) {
      for (Map.Entry<String, JsonNode> value : values.properties()) {
        JsonNode rule = schema.path("properties").path(value.getKey());
        assertThat(rule.isObject()).as("the schema of %s", value.getKey()).isTrue();
        assertAllowed(value.getValue(), rule);
      }
    }
  }
}
