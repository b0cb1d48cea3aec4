package io.milena.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class WatchdogTest {

  @Test
  @EnabledOnOs(OS.LINUX)
  void deletesTheDirectoriesAfterTheWholeProcessGroupIsKilled() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    Process program =
        new ProcessBuilder("setsid", java, "-cp", classPath, Program.class.getName()).start();
    try {
      Path directory = Path.of(program.inputReader().readLine());
      assertThat(directory).isNotEmptyDirectory();
      Await.until(
          () -> program.children().noneMatch(WatchdogTest::isSetsid), "the watchdog has started");

      Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -KILL -" + program.pid()).start();

      assertThat(kill.waitFor()).isZero();
      Await.until(() -> Files.notExists(directory), "the directory is deleted");
    } finally {
      program.destroyForcibly();
    }
  }

  private static boolean isSetsid(ProcessHandle process) {
    return process.info().command().orElse("").endsWith("/setsid");
  }

  static final class Program {
    public static void main(String[] arguments) throws IOException {
      Path directory = Watchdog.createDirectory("test-");
      Watchdog.start(List.of("sleep", "600"), directory.resolve("output"));
      System.out.println(directory);
      System.in.readAllBytes();
    }
  }
}
