package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResourceShortageTest {

  @ParameterizedTest
  @CsvSource({
    "Too many open files, FILES",
    "Too many open files in system, FILES_OF_MACHINE",
    "No space left on device, SPACE",
    "Disk quota exceeded, SPACE",
    "Cannot allocate memory, MEMORY",
    "Input/output error, ",
    "Read-only file system, ",
  })
  void recognizesOperatingSystemErrorMessages(String reason, ResourceShortage expected) {
    assertThat(ResourceShortage.of(new IOException(reason))).isEqualTo(expected);
    assertThat(ResourceShortage.of(new FileSystemException("/data/t-0/000.log", null, reason)))
        .isEqualTo(expected);
  }

  @Test
  void otherFailuresAreNotResourceShortages() {
    assertThat(ResourceShortage.of(new IOException())).isNull();
    assertThat(ResourceShortage.of(new NoSuchFileException("/data/t-0"))).isNull();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void fullDeviceIsAResourceShortage() {
    IOException failure =
        catchThrowableOfType(
            IOException.class, () -> Files.write(Path.of("/dev/full"), new byte[8]));
    assertThat(ResourceShortage.of(failure)).isEqualTo(ResourceShortage.SPACE);
  }
}
