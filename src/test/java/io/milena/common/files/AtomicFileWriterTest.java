package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileWriterTest {

  @TempDir Path directory;

  @Test
  void secretDoesNotInheritThePermissionsOfALeftoverTemporaryFile() throws IOException {
    Path leftover = Files.writeString(directory.resolve("key.tmp"), "a longer, unfinished text");
    Files.setPosixFilePermissions(leftover, PosixFilePermissions.fromString("rw-rw-rw-"));
    Path file = Files.writeString(directory.resolve("key"), "old");

    AtomicFileWriter.writeSecret(file, "new");

    assertThat(file).hasContent("new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(leftover).doesNotExist();
  }

  @Test
  void failedReplacementKeepsTheTargetAndRemovesTheTemporaryFile() throws IOException {
    Path target = Files.createDirectory(directory.resolve("target"));
    Path content = Files.writeString(target.resolve("content"), "old");

    assertThatIOException().isThrownBy(() -> AtomicFileWriter.write(target, "new"));

    assertThat(content).hasContent("old");
    assertThat(directory.resolve("target.tmp")).doesNotExist();
  }
}
