package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutputCapTest {

  @Test
  void aFileThatStaysOpenIsEmptiedAndItsEndIsKept(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("worker.out");
    OutputCap.apply(file, 4);
    assertThat(file).doesNotExist();
    try (PrintStream process =
        new PrintStream(new FileOutputStream(file.toFile(), true), true, StandardCharsets.UTF_8)) {
      process.print("1234");
      OutputCap.apply(file, 4);
      assertThat(file).hasContent("1234");
      process.print("56");
      OutputCap.apply(file, 4);
      process.print("7");
    }
    assertThat(file).hasContent("7");
    assertThat(directory.resolve("worker.out.1")).hasContent("3456");
  }
}
