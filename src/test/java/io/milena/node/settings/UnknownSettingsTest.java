package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class UnknownSettingsTest {

  private static final Pattern SETTING = Pattern.compile("\"(milena\\.[a-z.-]+[a-z])\"");

  /** Otherwise a node would warn that it ignores a setting that it actually reads. */
  @Test
  void everySettingThatIsReadIsInReferenceConf() throws IOException {
    assertThat(UnknownSettings.own(NodeConfig.DEFAULTS))
        .containsAll(settingsIn(Path.of("src/main/java/io/milena/node/settings")));
  }

  private static Set<String> settingsIn(Path sources) throws IOException {
    try (Stream<Path> files = Files.walk(sources)) {
      StringBuilder text = new StringBuilder();
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        text.append(Files.readString(file));
      }
      Set<String> settings =
          SETTING
              .matcher(text)
              .results()
              .map(MatchResult::group)
              .map(quoted -> quoted.substring(1, quoted.length() - 1))
              .collect(Collectors.toSet());
      assertThat(settings).contains("milena.cluster.join");
      return settings;
    }
  }
}
