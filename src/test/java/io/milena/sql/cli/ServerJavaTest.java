package io.milena.sql.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServerJavaTest {

  @Test
  void serverRunsWithTheFlinkThatItIsCompiledAgainst() throws IOException {
    List<String> compiledAgainst =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(jar -> Path.of(jar).getFileName().toString())
            .filter(jar -> jar.startsWith("flink-"))
            .toList();

    assertThat(compiledAgainst).isNotEmpty();
    assertThat(
            ServerJava.coordinates().stream()
                .map(each -> each.replaceFirst(".*:(.*):(.*)", "$1-$2.jar")))
        .containsAll(compiledAgainst);
  }
}
