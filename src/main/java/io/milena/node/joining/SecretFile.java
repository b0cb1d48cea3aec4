package io.milena.node.joining;

import io.milena.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The cluster's secret in a data directory, which its owner alone may read. */
final class SecretFile {

  private static final String NAME = "cluster.secret";

  private SecretFile() {}

  /** Empty where there is none. */
  static Optional<String> read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }

  /** Replaces it, durably. */
  static void write(Path directory, String secret) throws IOException {
    AtomicFileWriter.writeSecret(directory.resolve(NAME), secret);
  }
}
