package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.schemas.SchemaFile;
import io.milena.cli.users.Users;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedFilesTest {

  @Test
  void anEmptyFileIsNoSchema(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("order.avsc"), "\n");
    assertThatThrownBy(() -> SchemaFile.read(file, List.of())).hasMessage(file + " is empty");
  }

  @Test
  void aSpaceAtTheEndOfAPasswordIsRejected() {
    assertThat(Users.passwordIn("open sesame")).isEqualTo("open sesame");
    assertThatThrownBy(() -> Users.passwordIn("sesame ")).hasMessageContaining("with a space");
  }
}
