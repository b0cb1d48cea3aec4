package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollingLogTest {

  @TempDir Path directory;

  @Test
  void keepsOnlyTheNewestFilesAcrossRestarts() throws IOException {
    Path logs = directory.resolve("100% (full)");
    RollingLog log = new RollingLog(logs.resolve("x.log"), 8, 2);
    for (int line = 100; line < 109; ) {
      try (OutputStream out = log.open()) {
        for (int i = 0; i < 3; i++) {
          out.write((line++ + "\n").getBytes(StandardCharsets.UTF_8));
        }
      }
    }

    assertThat(logs.toFile().list()).containsExactlyInAnyOrder("x.log", "x.log.1", "x.log.2");
    assertThat(logs.resolve("x.log.2")).hasContent("104\n105\n");
    assertThat(logs.resolve("x.log.1")).hasContent("106\n107\n");
    assertThat(logs.resolve("x.log")).hasContent("108\n");
  }

  @Test
  void reportsFileThatCannotBeOpened() throws IOException {
    Path file = Files.createDirectory(directory.resolve("x.log"));

    assertThatThrownBy(() -> new RollingLog(file, 8, 2).open().close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining(file.toString());
  }
}
