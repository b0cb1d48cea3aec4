package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogTailTest {

  @Test
  void readsOnlyCompleteLinesAcrossRotation(@TempDir Path directory) throws IOException {
    Path log = directory.resolve("x.log");
    assertThat(LogTail.read(log, 100)).isEmpty();

    Files.writeString(directory.resolve("x.log.1"), "one\ntwo\n");
    Files.writeString(log, "six\nten");

    assertThat(LogTail.read(log, 100)).isEqualTo("one\ntwo\nsix\nten");
    assertThat(LogTail.read(log, 11)).isEqualTo("two\nsix\nten");
    assertThat(LogTail.read(log, 10)).isEqualTo("six\nten");
    assertThat(LogTail.read(log, 3)).isEqualTo("ten");
    assertThat(LogTail.read(log, 2)).isEmpty();
  }
}
