package io.milena.node;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.image.MetadataImage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Records whether a node enforces permissions, so that a forgotten configuration file or variable
 * cannot open its data to everybody. Releases before 0.6.0 kept no record, so their certificates of
 * secure mode and their ACLs count as one.
 */
final class AccessControlMarker {

  private static final String FILE = "access-control";
  private static final String AUTHORIZER = "authorizer.class.name";
  private static final String ENFORCED = "enforced\n";
  private static final String OPEN = "open\n";

  private final NodeConfig config;
  private final Path file;
  private final Optional<String> recorded;
  private final boolean isOfEarlierRelease;

  /**
   * Reads the record of the previous start.
   *
   * @throws StartupException if it is unreadable
   */
  AccessControlMarker(NodeConfig config) {
    this.config = config;
    this.file = config.dataDirectory().resolve(FILE);
    try {
      recorded =
          Files.exists(file)
              ? Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1))
              : Optional.empty();
    } catch (IOException failure) {
      throw new StartupException(
          "cannot read %s: check its disk, or delete the file (%s)".formatted(file, failure),
          failure);
    }
    isOfEarlierRelease = recorded.isEmpty() && DataDirectory.hasServed(config.dataDirectory());
  }

  /**
   * Checks the settings against those of the previous start.
   *
   * @throws StartupException if that start had an authorizer, and this one omits the setting
   */
  void check() {
    String state = recorded.orElse(OPEN);
    if (!state.equals(OPEN) && !state.equals(ENFORCED) && !config.kafka().containsKey(AUTHORIZER)) {
      throw StartupException.wrongConfiguration(
          "%s is corrupt, so it is unknown whether this node has enforced permissions: specify the --secure, --config FILE or -o options of its last start or, if it was open, start once with -o %s="
              .formatted(file, AUTHORIZER));
    }
    Path trusted =
        SecuredDefaults.directory(config.dataDirectory()).resolve(SecuredDefaults.TRUSTED);
    requireSettingIf(isOfEarlierRelease ? Files.exists(trusted) : state.equals(ENFORCED));
  }

  /** Like {@link #check()}, but with the metadata, before the node serves any client. */
  void check(MetadataImage image) {
    requireSettingIf(
        isOfEarlierRelease && !config.isControllerOnly() && !image.security().acls().isEmpty());
  }

  private void requireSettingIf(boolean hasEnforced) {
    if (hasEnforced && !config.kafka().containsKey(AUTHORIZER)) {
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
  void update() {
    String current = config.kafka(AUTHORIZER, "").isBlank() ? OPEN : ENFORCED;
    try {
      if (!recorded.equals(Optional.of(current))) {
        AtomicFileWriter.write(file, current);
      }
    } catch (IOException failure) {
      throw new StartupException(
          "cannot update %s: check that its disk is writable and has space (%s)"
              .formatted(file, failure),
          failure);
    }
  }
}
