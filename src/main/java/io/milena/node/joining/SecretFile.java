package io.milena.node.joining;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The file that stores the cluster secret in a data directory. Only its owner can read it. */
final class SecretFile {

  private static final String NAME = "cluster.secret";

  private SecretFile() {}

  static Path path(Path directory) {
    return directory.resolve(NAME);
  }

  /** Returns the secret, or empty if the file does not exist. */
  static Optional<String> read(Path directory) throws IOException {
    Path file = path(directory);
    return Files.exists(file)
        ? Optional.of(new String(Files.readAllBytes(file), UTF_8).strip())
        : Optional.empty();
  }

  /** Durably replaces the secret. */
  static void write(Path directory, String secret) throws IOException {
    AtomicFileWriter.writeSecret(path(directory), secret);
  }
}
