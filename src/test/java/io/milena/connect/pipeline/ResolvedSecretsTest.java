package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResolvedSecretsTest {

  @Test
  void anErrorShowsTheReferenceInsteadOfItsValue(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(directory.resolve("s"), "short=kx81-q\nlong=kx81-q-77z\nport=5432\n");
    try (var provider = new ResolvedSecrets.SecretsFile()) {
      provider.configure(Map.of());
      provider.get(file.toString(), Set.of("short", "long", "port"));
    }

    assertThat(Causes.summary(new IllegalStateException("SET k='kx81-q-77z' failed on 5432")))
        .contains("SET k='${file:%s:long}' failed on 5432".formatted(file));
  }
}
