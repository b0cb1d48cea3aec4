package io.milena.node.settings;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A configuration file has all of its settings or stops the start, however it was saved. */
class FileEncodingsTest {

  private static final String MARK = "\uFEFF";
  private static final String SETTINGS = "milena.secure=true\r\nbroker.rack=zürich\r\n";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "server.properties, UTF-8, false",
    "server.properties, UTF-8, true",
    "server.properties, UTF-16LE, true",
    "server.properties, UTF-16BE, true",
    "milena.conf, UTF-8, false",
    "milena.conf, UTF-8, true"
  })
  void allSettingsApply(String name, Charset charset, boolean hasMark) throws IOException {
    NodeConfig config = load(name, (hasMark ? MARK : "") + SETTINGS, charset);

    assertThat(config.isSecured()).isTrue();
    assertThat(config.kafka("broker.rack", "")).isEqualTo("zürich");
  }

  @ParameterizedTest
  @ValueSource(strings = {"server.properties", "milena.conf"})
  void anotherEncodingStopsTheStart(String name) {
    assertThatThrownBy(() -> load(name, SETTINGS, ISO_8859_1))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(name + " is not UTF-8 text: save it as UTF-8");
  }

  @ParameterizedTest
  @CsvSource({"server.properties, false", "milena.conf, false", "milena.conf, true"})
  void utf16ThatCannotBeReadStopsTheStart(String name, boolean hasMark) {
    assertThatThrownBy(() -> load(name, (hasMark ? MARK : "") + "milena.secure=true", UTF_16LE))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("save it as UTF-8");
  }

  @Test
  void anInvalidLoginOfAClientIsReportedWithoutItsPassword() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("client.properties"),
            MARK
                + """
                security.protocol=SASL_SSL\s
                sasl.mechanism=PLAIN
                sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required password="abc"marked";
                """);

    assertThat(Commands.run(ExitCode.USAGE, "topics", "list", "--command-config", file.toString()))
        .contains("sasl.jaas.config cannot be parsed")
        .doesNotContain("marked");
  }

  private NodeConfig load(String name, String text, Charset charset) throws IOException {
    Path file = Files.writeString(directory.resolve(name), text, charset);
    return NodeConfig.load(
        new StartOptions(
            directory.resolve("data"),
            Optional.of("127.0.0.1:0"),
            Optional.of("off"),
            Optional.empty(),
            Optional.empty(),
            List.of(file),
            Map.of()));
  }
}
