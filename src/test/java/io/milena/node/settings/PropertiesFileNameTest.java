package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class PropertiesFileNameTest {

  @Test
  void theExtensionSelectsTheFormatInAnyCase() {
    assertThat(PropertiesFile.isPropertiesFile(Path.of("SERVER.PROPERTIES"))).isTrue();
    assertThat(PropertiesFile.isPropertiesFile(Path.of("properties.conf"))).isFalse();
  }
}
