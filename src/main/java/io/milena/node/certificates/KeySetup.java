package io.milena.node.certificates;

import static io.milena.node.settings.SecuredDefaults.KEY_DIRECTORY;

import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a secured node its {@link KeyDirectory}, and erases it when the node is removed. */
public final class KeySetup {
  private static final Logger LOG = LoggerFactory.getLogger(KeySetup.class);

  private final NodeConfig config;
  private final NodeCertificates certificates;
  private final KeyDirectory keys;
  private final Optional<Path> configured;

  /** Whether the configuration has everything from which the node can create the files again. */
  private final boolean isDisposable;

  private KeySetup(NodeConfig config) {
    this.config = config;
    this.certificates = new NodeCertificates(config.dataDirectory());
    this.keys = new KeyDirectory(config.dataDirectory());
    this.configured =
        config.akka().hasPath(KEY_DIRECTORY)
            ? Optional.of(Path.of(config.akka().getString(KEY_DIRECTORY)).toAbsolutePath())
            : Optional.empty();
    this.isDisposable =
        config.akka().hasPath(ClusterSettings.CA_DIRECTORY)
            || config.akka().hasPath(ClusterSettings.CERTIFICATE_DIRECTORY);
  }

  /**
   * Finds or creates the key directory of a secured node, and moves there what the data directory
   * still contains. This must precede every other use of the node's keys.
   *
   * @param hasJoined whether the data directory already belongs to a cluster
   * @throws StartupException if the keys are lost, or the configured directory is unusable
   */
  public static void attach(NodeConfig config, boolean hasJoined) {
    if (!config.isSecured()) {
      return;
    }
    try {
      new KeySetup(config).attach(hasJoined);
    } catch (IOException failure) {
      throw StartupException.wrongConfiguration(
          "the node's key directory cannot be used: %s. Correct that, or choose another place with %s"
              .formatted(SecuritySetup.problem(failure), KEY_DIRECTORY),
          failure);
    }
  }

  private void attach(boolean hasJoined) throws IOException {
    Path data = config.dataDirectory().toRealPath();
    List<Path> parents =
        configured.map(List::of).orElseGet(() -> KeyLocations.defaults(data, System.getenv()));
    Optional<Path> previous = previous(parents);
    Optional<Path> directory =
        previous.isPresent() && isInPlace(previous.get()) ? previous : create(parents);
    if (directory.isEmpty()) {
      // A container may have only one volume, and must still restart.
      LOG.warn(
          "The keys of this node are in its data directory, because no other place is writable and"
              + " persistent. A backup therefore grants access to the cluster. Set {} or"
              + " MILENA_KEYS to a directory that is not backed up with the data",
          KEY_DIRECTORY);
      return;
    }
    Path authorityKey = certificates.file(NodeCertificates.AUTHORITY_KEY);
    if (hasJoined && Files.exists(authorityKey) && !Files.isSymbolicLink(authorityKey)) {
      LOG.warn(
          "Moving this node's keys to {}, which needs its own backup. Earlier copies of the data"
              + " directory contain the CA's key, and grant access until you rotate the CA",
          directory.get());
    }
    boolean keepsListener =
        !keys.isDurable(directory.get()) && certificates.hasListenerOfOperator();
    keys.moveTo(
        directory.get(),
        previous,
        keepsListener ? Set.of(certificates.file(SecuredDefaults.LISTENER)) : Set.of());
    LOG.info("The keys of this node are in {}", directory.get());
  }

  /** Returns the directory that has the node's keys. It may have been moved to another parent. */
  private Optional<Path> previous(List<Path> parents) throws IOException {
    Path recorded = keys.recorded().orElse(null);
    if (recorded == null) {
      return Optional.empty();
    }
    List<Path> candidates = new ArrayList<>(List.of(recorded));
    parents.forEach(parent -> candidates.add(parent.resolve(recorded.getFileName())));
    Optional<Path> found = candidates.stream().filter(Files::isDirectory).findFirst();
    if (found.isEmpty() && !isDisposable && certificates.hasLostAuthority()) {
      throw StartupException.wrongConfiguration(
          "the key directory %s is missing, and a data directory has no keys of its own. Restore it from its backup, or set %s to a directory with the cluster's ca.key and ca.pem. If no copy is left, see docs/operations/node-keys.md. A decommissioned node erases its keys: start it with an empty data directory"
              .formatted(recorded, ClusterSettings.CA_DIRECTORY));
    }
    return found;
  }

  private boolean isInPlace(Path directory) throws IOException {
    return keys.isOwn(directory)
        && configured.map(parent -> parent.equals(directory.getParent())).orElse(true);
  }

  private Optional<Path> create(List<Path> parents) throws IOException {
    if (configured.isPresent()) {
      return Optional.of(keys.createIn(configured.get()));
    }
    for (Path parent : parents) {
      try {
        if (isDisposable || (isInContainer() ? keys.isWithData(parent) : keys.isDurable(parent))) {
          return Optional.of(keys.createIn(parent));
        }
      } catch (IOException unusable) {
        LOG.debug("Cannot keep keys in {}: {}", parent, unusable.toString());
      }
    }
    return Optional.empty();
  }

  /** In a container, only the volume with the data is known to outlast it. */
  private static boolean isInContainer() {
    return Boolean.getBoolean("milena.container")
        || System.getenv("KUBERNETES_SERVICE_HOST") != null
        || Files.exists(Path.of("/.dockerenv"))
        || Files.exists(Path.of("/run/.containerenv"));
  }

  /** Returns whether the data directory of a secured node contains a key. Blocks on file I/O. */
  public static boolean isExposed(NodeConfig config) {
    if (!config.isSecured()) {
      return false;
    }
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    try {
      Path data = config.dataDirectory().toRealPath();
      return certificates.file(SecuredDefaults.NODE).toRealPath().startsWith(data)
          || certificates.file(SecuredDefaults.LISTENER).toRealPath().startsWith(data);
    } catch (IOException missing) {
      return false; // The reload of the certificates reports that.
    }
  }

  /** Deletes the keys of a secured node that leaves its cluster permanently. */
  public static void erase(NodeConfig config) throws IOException {
    new KeyDirectory(config.dataDirectory()).erase();
    LOG.info(
        "This node is decommissioned, and has deleted its keys. Also delete the keys and secrets"
            + " in its configuration before the machine is reused");
  }
}
