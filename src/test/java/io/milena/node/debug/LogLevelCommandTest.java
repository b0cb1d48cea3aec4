package io.milena.node.debug;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.api.Test;

class LogLevelCommandTest {

  @Test
  void namesTheDescendantsThatKeepTheirOwnLevel() {
    Config levels =
        new Config(
            List.of(
                new ConfigEntry("root", "TRACE"),
                new ConfigEntry("io", "TRACE"),
                new ConfigEntry("io.milena", "INFO"),
                new ConfigEntry("io.milena.storage", "INFO"),
                new ConfigEntry("milena", "INFO")));

    assertThat(LogLevelCommand.unaffectedDescendants("root", levels))
        .containsExactly("io.milena (INFO)", "milena (INFO)");
    assertThat(LogLevelCommand.unaffectedDescendants("io", levels))
        .containsExactly("io.milena (INFO)");
    assertThat(LogLevelCommand.unaffectedDescendants("io.milena", levels)).isEmpty();
  }
}
