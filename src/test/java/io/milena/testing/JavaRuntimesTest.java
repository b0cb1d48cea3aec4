package io.milena.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JavaRuntimesTest {
  @TempDir Path directory;

  private Path runtime(String version) throws IOException {
    Path home = directory.toRealPath().resolve(version);
    Path java = Files.createFile(Files.createDirectories(home.resolve("bin")).resolve("java"));
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(
        home.resolve("release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"" + version + "\"\n");
    return home;
  }

  @Test
  void selectsTheFirstJava25() throws IOException {
    List<Path> homes = List.of(directory, runtime("17.0.25"), runtime("25"), runtime("25.0.1"));
    assertThat(JavaRuntimes.select(Optional.empty(), homes)).isEqualTo(homes.get(2));
  }

  @Test
  void explainsHowToProvideJava25() throws IOException {
    Path old = runtime("21.0.1");
    assertThatThrownBy(() -> JavaRuntimes.select(Optional.empty(), List.of(old)))
        .hasMessageContainingAll(
            "need Java 25", old.toString(), "Install", "MILENA_TESTING_JAVA_HOME");
  }

  @Test
  void doesNotIgnoreAWrongConfiguredDirectory() throws IOException {
    Path old = runtime("21.0.1");
    List<Path> others = List.of(runtime("25"));
    assertThatThrownBy(() -> JavaRuntimes.select(Optional.of(old), others))
        .hasMessageContaining("the configured directory " + old);
  }

  @Test
  void searchesTheVariablesAndThePath() throws IOException {
    Path named = runtime("25");
    Path linked = runtime("25.0.1");
    Files.createSymbolicLink(directory.resolve("java"), linked.resolve("bin/java"));
    Map<String, String> environment =
        Map.of("JAVA_HOME_25_X64", named.toString(), "PATH", "/nonexistent:" + directory);
    assertThat(JavaRuntimes.candidates(environment)).containsSubsequence(named, linked);
  }
}
