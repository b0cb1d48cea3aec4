package io.milena.connect.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PluginDiscoveryTest {

  @ParameterizedTest
  @CsvSource({
    "README.txt, service_load",
    "installed/coordinates.txt, service_load",
    "mine.jar, hybrid_warn",
    "mine/mine.jar, hybrid_warn",
    "installed/mine.jar, hybrid_warn",
    "installed/lib/mine.jar, hybrid_warn"
  })
  void classesAreScannedOnlyIfAJarWasAddedByHand(String added, String mode, @TempDir Path plugins)
      throws IOException {
    Path installed = Files.createDirectory(plugins.resolve("installed"));
    new JarOutputStream(Files.newOutputStream(installed.resolve("plugin.jar"))).close();
    PluginManifests.main(new String[] {installed.toString()});
    Files.createDirectories(plugins.resolve(added).getParent());
    Files.createFile(plugins.resolve(added));
    assertThat(PluginDiscovery.mode(List.of(plugins.toString()))).isEqualTo(mode);
  }
}
