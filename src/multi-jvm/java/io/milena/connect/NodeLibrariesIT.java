package io.milena.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

/** Checks the libraries that Maven puts on a node's class path. */
class NodeLibrariesIT {

  @Test
  void nodeJarHasNothingThatOnlyAWorkerOrTheSqlServerUses() throws IOException {
    Path node = NodeProcesses.builtIn(Path.of("")).classPath().getFirst();
    try (JarFile jar = new JarFile(node.toFile())) {
      assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName))
          .contains("io/milena/node/Main.class", "io/milena/sql/cli/libraries.txt")
          .noneMatch(name -> name.matches("(io/confluent|org|META-INF/services)/.*"))
          .noneMatch(name -> name.matches("io/milena/connect/(worker|converters|dryrun)/.*"))
          .noneMatch(name -> name.matches("io/milena/sql/(server|engine|flink|translate)/.*"));
    }
  }

  @Test
  void nodeClassPathHasNoConnectOrFlinkLibraries() {
    assertThat(new File("target/connect").list())
        .contains("connect-runtime.jar", "jetty-server.jar")
        .noneMatch(jar -> jar.startsWith("flink"));
    assertThat(new File("target/lib").list())
        .anyMatch(jar -> jar.startsWith("kafka-clients"))
        .noneMatch(jar -> jar.matches("(connect|jetty|jersey|hk2|classgraph|flink)-.*"));
  }
}
