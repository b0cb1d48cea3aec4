package io.milena.common.files;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PropertiesFileTest {

  @Test
  void invisibleCharactersAreNoPartOfAValue(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(directory.resolve("x"), "group.id = zürich \t\r\ntype=PEM \r\n", UTF_16);
    assertThat(PropertiesFile.read(file)).isEqualTo(Map.of("group.id", "zürich", "type", "PEM"));
  }
}
