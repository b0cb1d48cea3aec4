package io.milena.node;

import static org.apache.kafka.common.security.auth.SecurityProtocol.PLAINTEXT;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Records how a node is protected, so that a forgotten configuration file or variable cannot open
 * its data to everybody. Releases before 0.6.0 kept no record, so their certificates of secure
 * mode, their ACLs and their registered listeners count as one.
 */
final class AccessControlMarker {

  private static final String FILE = "access-control";
  private static final String AUTHORIZER = "authorizer.class.name";

  /** The node has an authorizer. */
  private static final String ENFORCED = "enforced";

  /** The node has no authorizer, but each of its listeners uses TLS or SASL. */
  private static final String GUARDED = "guarded";

  private static final String OPEN = "open";

  private final NodeConfig config;
  private final Path file;
  private final Optional<String> recorded;
  private final boolean isOfEarlierRelease;
  private volatile boolean wasRegisteredAsGuarded;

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
              ? Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1).strip())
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
   * @throws StartupException if they remove its protection, and the authorizer's setting is absent
   */
  void check() {
    Path trusted =
        SecuredDefaults.directory(config.dataDirectory()).resolve(SecuredDefaults.TRUSTED);
    String previous =
        recorded.orElse(isOfEarlierRelease && Files.exists(trusted) ? ENFORCED : OPEN);
    if (opens(previous)) {
      throw refusal(previous);
    }
  }

  /** Notes the node's previous registration, which its next one replaces. */
  void watch(MetadataService metadata, int nodeId, Uuid incarnation) {
    Consumer<MetadataImage> note =
        image -> {
          NodeImage node = image.nodes().get(nodeId);
          if (node != null && !node.incarnation().equals(incarnation)) {
            wasRegisteredAsGuarded =
                node.endpoints().stream()
                    .noneMatch(it -> it.securityProtocol().equals(PLAINTEXT.name));
          }
        };
    if (isOfEarlierRelease) {
      metadata.subscribe((_, image) -> note.accept(image));
      note.accept(metadata.image());
    }
  }

  /** Like {@link #check()}, but after the registration, and before the node serves any client. */
  void check(MetadataImage image) {
    boolean hasAcls = !config.isControllerOnly() && !image.security().acls().isEmpty();
    String previous = hasAcls ? ENFORCED : wasRegisteredAsGuarded ? GUARDED : OPEN;
    if (isOfEarlierRelease && opens(previous)) {
      write(previous);
      throw refusal(previous);
    }
  }

  /** Returns whether a secured node enforces permissions that its previous start did not. */
  boolean beginsSecureMode() {
    return config.isSecured()
        && current().equals(ENFORCED)
        && recorded
            .filter(previous -> previous.equals(OPEN) || previous.equals(GUARDED))
            .isPresent();
  }

  private boolean opens(String previous) {
    return !config.kafka().containsKey(AUTHORIZER)
        && !previous.equals(OPEN)
        && (!previous.equals(GUARDED) || listeners().allMatch(PLAINTEXT::equals));
  }

  private Stream<SecurityProtocol> listeners() {
    return config.listeners().all().stream().map(KafkaListener::protocol);
  }

  private StartupException refusal(String previous) {
    String cause =
        switch (previous) {
          case ENFORCED ->
              "the node of %s has enforced permissions so far".formatted(config.dataDirectory());
          case GUARDED ->
              "the node of %s has required TLS or SASL so far".formatted(config.dataDirectory());
          default -> file + " is corrupt, so the node may have been secured so far";
        };
    return StartupException.wrongConfiguration(
        "%s, but these settings would open its data to everybody: specify the --secure, --config FILE or -o options of its last start. To open it, start once with -o %s="
            .formatted(cause, AUTHORIZER));
  }

  /**
   * Records the settings of a node that has started. A failed start leaves the record unchanged.
   *
   * @throws StartupException if the data directory is not writable
   */
  void update() {
    if (!recorded.equals(Optional.of(current()))) {
      write(current());
    }
  }

  private String current() {
    return !config.kafka(AUTHORIZER, "").isBlank()
        ? ENFORCED
        : listeners().anyMatch(PLAINTEXT::equals) ? OPEN : GUARDED;
  }

  private void write(String state) {
    try {
      AtomicFileWriter.write(file, state + "\n");
    } catch (IOException failure) {
      throw new StartupException(
          "cannot update %s: check that its disk is writable and has space (%s)"
              .formatted(file, failure),
          failure);
    }
  }
}
