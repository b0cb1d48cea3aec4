package io.milena.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import org.junit.jupiter.api.Test;

/** Checks the libraries that Maven puts on a node's class path. */
class NodeLibrariesIT {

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
