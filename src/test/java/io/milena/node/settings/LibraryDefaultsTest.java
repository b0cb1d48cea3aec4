package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibraryDefaultsTest {

  @TempDir Path directory;

  @Test
  void mergedDefaultsMatchReferenceConfOfLibraries() throws IOException {
    LibraryDefaults.main(new String[] {directory.toString()});

    Config together = ConfigFactory.parseFile(directory.resolve("library-defaults.conf").toFile());

    assertThat(values(together))
        .containsKey("akka.actor.default-dispatcher.executor")
        .isEqualTo(values(ConfigFactory.parseResources("reference.conf").resolve()));
  }

  /**
   * Returns all values as strings, because configuration readers do not distinguish numbers from
   * strings.
   */
  private static Map<String, String> values(Config config) {
    Map<String, String> values = new TreeMap<>();
    for (Map.Entry<String, ConfigValue> entry : config.entrySet()) {
      values.put(entry.getKey(), String.valueOf(entry.getValue().unwrapped()));
    }
    return values;
  }
}
