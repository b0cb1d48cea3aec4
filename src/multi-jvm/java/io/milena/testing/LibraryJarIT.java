package io.milena.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the jar of {@code io.milena:milena-testing}, which Maven builds before these tests. */
@Order(1) // Runs during the training of the startup cache, which it does not use.
class LibraryJarIT {
  private static final Path JAR = Path.of("target/testing/milena-testing.jar");
  private static final int JAVA_17_CLASS_VERSION = 61;

  private static final String PROGRAM =
      """
      public class Program {
        public static void main(String[] arguments) throws Exception {
          var cluster = io.milena.testing.MilenaCluster.nodes(1).withTopic("orders", 1);
          var node = cluster.leaderOf("orders", 0);
          node.pause();
          System.out.println(node.dataDirectory());
          System.in.read();
        }
      }
      """;

  @TempDir Path directory;

  @Test
  void addsOnlyItsOwnJava17ClassesToTheClassPath() throws IOException {
    try (JarFile jar = new JarFile(JAR.toFile())) {
      List<JarEntry> files = jar.stream().filter(entry -> !entry.isDirectory()).toList();
      assertThat(files)
          .extracting(JarEntry::getName)
          .contains("io/milena/testing/MilenaCluster.class")
          .allMatch(
              name -> name.matches("io/milena/testing/.*|META-INF/(milena/.*|maven/.*|[A-Z.]+)"));
      for (JarEntry file : files) {
        if (file.getName().endsWith(".class")) {
          assertThat(jar.getInputStream(file).readNBytes(8)[7])
              .isEqualTo((byte) JAVA_17_CLASS_VERSION);
        }
      }
    }
  }

  /** The program has neither JUnit nor kafka-clients on its class path. */
  @Test
  @Tag("extended")
  void nothingSurvivesAKilledJvmEvenIfItsNodeIsPaused() throws Exception {
    Process program =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dmilena.testing.cache=" + directory.resolve("cache"),
                "-Dmilena.testing.aot=off",
                "-cp",
                JAR.toString(),
                Files.writeString(directory.resolve("Program.java"), PROGRAM).toString())
            .redirectError(directory.resolve("errors").toFile())
            .start();
    String data;
    List<ProcessHandle> children;
    try {
      data = program.inputReader().readLine();
      assertThat(data).as(Files.readString(directory.resolve("errors"))).isNotNull();
      assertThat(Path.of(data)).isNotEmptyDirectory();
      children = program.descendants().toList();
      assertThat(children).as("the node and the watchdog").hasSize(2);
    } finally {
      program.toHandle().destroyForcibly(); // This leaves the program's input open.
    }

    // An orphan stays a zombie, which has no command, until the init process collects it.
    Await.until(
        () -> children.stream().allMatch(child -> child.info().command().isEmpty()),
        "the children exit");
    assertThat(Path.of(data).getParent().getParent()).doesNotExist();
  }
}
