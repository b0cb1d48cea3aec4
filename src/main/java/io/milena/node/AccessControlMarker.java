package io.milena.node;

import io.milena.common.files.AtomicFileWriter;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Records that a node enforces permissions, so that a forgotten configuration file or variable
 * cannot open its data to everybody.
 */
final class AccessControlMarker {

  private static final String FILE = "access-control";
  private static final String AUTHORIZER = "authorizer.class.name";

  private AccessControlMarker() {}

  /**
   * Checks the settings against those of the previous start.
   *
   * @throws StartupException if that start had an authorizer, and this one omits the setting
   */
  static void check(NodeConfig config) {
    if (!config.kafka().containsKey(AUTHORIZER) && Files.exists(file(config))) {
      throw StartupException.wrongConfiguration(
          "the node of %s has enforced permissions so far, but these settings would open its data to everybody: add the --secure, --config FILE or -o options of its last start. To stop enforcing permissions, start once with -o %s="
              .formatted(config.dataDirectory(), AUTHORIZER));
    }
  }

  /**
   * Records the settings of a node that has started. A failed start leaves the record unchanged.
   *
   * @throws StartupException if the data directory is not writable
   */
  static void update(NodeConfig config) {
    Path file = file(config);
    try {
      if (config.kafka(AUTHORIZER, "").isBlank()) {
        Files.deleteIfExists(file);
      } else if (!Files.exists(file)) {
        AtomicFileWriter.write(file, "");
      }
    } catch (IOException failure) {
      throw new StartupException(
          "cannot update %s: check that its disk is writable and has space (%s)"
              .formatted(file, failure),
          failure);
    }
  }

  private static Path file(NodeConfig config) {
    return config.dataDirectory().resolve(FILE);
  }
}
