package io.milena.node.joining;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The file that stores the cluster secret in a data directory. Only its owner can read it. */
final class SecretFile {

  private static final String NAME = "cluster.secret";

  private SecretFile() {}

  /** Returns the secret, or empty if the file does not exist. */
  static Optional<String> read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }

  /** Durably replaces the secret. */
  static void write(Path directory, String secret) throws IOException {
    AtomicFileWriter.writeSecret(directory.resolve(NAME), secret);
  }
}
