package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.StartupErrorsTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the accepted formats of CORS origins. {@link StartupErrorsTest} covers invalid values. */
class HttpPortSettingsTest {

  @TempDir Path directory;

  private Set<String> origins(List<Path> files, Map<String, String> overrides) {
    return HttpPortSettings.of(
            NodeConfig.load(
                new StartOptions(
                    directory,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    files,
                    overrides)))
        .corsOrigins();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://a.example,https://b.example:8443",
        " http://a.example, https://B.example:8443 ",
        "[\"http://a.example\", \"https://b.example:8443\"]"
      })
  void onTheCommandLine(String text) {
    assertThat(origins(List.of(), Map.of("milena.http-port.cors-origins", text)))
        .containsExactlyInAnyOrder("http://a.example", "https://b.example:8443");
  }

  @Test
  void inAFile() throws Exception {
    Path file = directory.resolve("milena.conf");
    for (String value : List.of("\"http://a.example\"", "[\"http://a.example\"]")) {
      Files.writeString(file, "milena.http-port.cors-origins = " + value);
      assertThat(origins(List.of(file), Map.of())).containsExactly("http://a.example");
    }
    assertThat(origins(List.of(), Map.of())).isEmpty();
    assertThat(origins(List.of(), Map.of("milena.http-port.cors-origins", "*")))
        .containsExactly("*");
  }
}
