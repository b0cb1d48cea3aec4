package io.milena.metadata.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Reads the configuration tables that are classpath resources of this package. */
final class ConfigTables {

  private ConfigTables() {}

  /** Returns the lines of a table, without blank lines and comments. */
  static List<String> rows(String table) {
    try (InputStream bytes = ConfigTables.class.getResourceAsStream(table)) {
      if (bytes == null) {
        throw new IllegalStateException("Missing classpath resource " + table);
      }
      return new String(bytes.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .toList();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
