package io.milena.node.certificates;

import io.milena.common.Clock;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.node.certificates.RotationState.Step;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import io.milena.security.CertificateAuthority;
import io.milena.security.ClusterSecret;
import io.milena.security.NodeTrust;
import io.milena.security.oidc.Seal;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets up the certificates of a secured node before it starts, and renews them while it runs. */
public final class SecuritySetup {

  private static final Logger LOG = LoggerFactory.getLogger(SecuritySetup.class);

  /** How long before an operator-provided certificate expires the node starts to warn about it. */
  private static final Duration EXPIRY_WARNING = Duration.ofDays(30);

  private static final String SEAL_PURPOSE = "stored secrets";

  private SecuritySetup() {}

  /**
   * Installs the keys and certificates that a node needs before it contacts its cluster.
   *
   * @param hasJoined whether the data directory already belongs to a cluster
   * @return whether the configuration provides them, so that the node needs no join token
   * @throws StartupException if they cannot be used
   */
  public static boolean install(NodeConfig config, boolean hasJoined) {
    KeySetup.attach(config, hasJoined);
    loadRevocations(config);
    if (ExternalCertificates.install(config)) {
      return true;
    }
    rotate(config, hasJoined);
    return importAuthority(config, hasJoined);
  }

  private static void loadRevocations(NodeConfig config) {
    try {
      config.security().revoke(new NodeCertificates(config.dataDirectory()).revocations());
    } catch (IOException failure) {
      throw new StartupException(
          "the node's certificates cannot be used: " + problem(failure), failure);
    }
  }

  /** Stores the revocations that a running node enforces, and adapts its files. Blocks on I/O. */
  static synchronized void storeRevocations(NodeConfig config) throws IOException {
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    certificates.store(config.security().revocations());
    if (config.isSecured()) {
      ClientProperties.write(config.dataDirectory());
    }
    if (config.isSecured() && !certificates.isExternal()) {
      var _ = certificates.renew(Set.of(), false, now());
      config.security().renew();
    }
  }

  /** Returns what a node reports about its keys when it registers. */
  public static Map<String, String> registeredSettings(NodeConfig config) {
    CaRotation rotation = CaRotation.of(config.dataDirectory());
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    Map<String, String> settings = new HashMap<>();
    settings.put(
        RegisteredSettings.CA_ROTATION, rotation.state().map(RotationState::text).orElse(""));
    if (!config.isSecured() || certificates.isExternal()) {
      return settings;
    }
    try {
      X509Certificate own = certificates.certificates(SecuredDefaults.NODE).getFirst();
      settings.put(RegisteredSettings.NODE_KEY, NodeTrust.keyId(own));
      // Tokens are disabled in these steps, so a revocation would leave no way to replace the node.
      if (config.akka().getBoolean(ClusterSettings.REVOKE_REMOVED)
          && !rotation.isAt(Step.SWITCH, Step.RETIRE)
          && new KeyDirectory(config.dataDirectory()).isOnDisk()) {
        settings.put(RegisteredSettings.STORED_CA, certificates.authorityId());
      }
      return settings;
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  /** Takes the step in {@code milena.cluster.ca-rotation}, or cancels a rotation if it is unset. */
  static void rotate(NodeConfig config, boolean hasJoined) {
    CaRotation rotation = CaRotation.of(config.dataDirectory());
    try {
      restoreKey(config);
      if (config.akka().hasPath(ClusterSettings.CA_ROTATION)) {
        rotation.take(rotationStep(config), givenAuthority(config), hasJoined);
        if (rotation.state().isPresent()) {
          issueCertificates(config);
          config.security().load();
        }
        if (rotation.isAt(Step.SWITCH)) {
          ClientProperties.resetLogin(config.dataDirectory());
        }
      } else if (rotation.cancel()) {
        issueCertificates(config);
        config.security().load();
      }
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  /** Imports the CA's key again if the key directory was lost, as it is with every pod. */
  private static void restoreKey(NodeConfig config) throws IOException {
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    if (!config.isSecured()
        || !config.akka().hasPath(ClusterSettings.CA_DIRECTORY)
        || !certificates.hasLostAuthority()
        || certificates.importAuthority(givenAuthority(config))
        || !config.akka().hasPath(ClusterSettings.CA_ROTATION)
        || rotationStep(config) != Step.TRUST) {
      return;
    }
    String previous = ClusterSettings.PREVIOUS_CA_DIRECTORY;
    if (!config.akka().hasPath(previous)
        || !certificates.importAuthority(authorityOf(config, previous))) {
      throw StartupException.wrongConfiguration(
          "step 'trust' needs the key of the current CA, which this node has not kept: set %s to the directory with that CA"
              .formatted(previous));
    }
  }

  private static Step rotationStep(NodeConfig config) {
    String setting = ClusterSettings.CA_ROTATION;
    if (!config.isSecured() || !config.akka().hasPath(ClusterSettings.CA_DIRECTORY)) {
      throw StartupException.wrongConfiguration(
          setting + " requires --secure, and the new CA in " + ClusterSettings.CA_DIRECTORY);
    }
    String value = config.akka().getString(setting);
    return Step.parse(value)
        .orElseThrow(() ->
            StartupException.wrongConfiguration(
                "%s is '%s': it must be one of %s"
                    .formatted(setting, value, List.of(Step.values()))));
  }

  /**
   * Returns the cluster secret for this node's step of a CA rotation, or the stored one if no
   * rotation is in progress.
   */
  public static ClusterSecret rotatedSecret(NodeConfig config, ClusterSecret stored) {
    Optional<RotationState> state = CaRotation.of(config.dataDirectory()).state();
    if (state.isEmpty()) {
      return stored;
    }
    if (config.cluster().secret().isPresent()) {
      LOG.warn(
          "The CA rotation does not replace the cluster secret, because {} sets it. It grants no"
              + " access without a certificate from the cluster's CA",
          ClusterSettings.SECRET);
      return stored;
    }
    ClusterSecret next =
        stored.replacedBy(NodeCertificates.derive(givenAuthority(config), "cluster secret"));
    return switch (state.get().step()) {
      case TRUST -> stored.alsoAccepting(next);
      case SWITCH -> next.alsoAccepting(stored);
      case RETIRE, FINISH -> next;
    };
  }

  /** Returns the keys for stored secrets: that of the node's CA, and that of its next one. */
  public static List<Seal> seals(NodeConfig config) {
    if (!config.isSecured()) {
      return List.of();
    }
    List<String> keys = new ArrayList<>();
    keys.add(new NodeCertificates(config.dataDirectory()).derive(SEAL_PURPOSE));
    if (CaRotation.of(config.dataDirectory()).isAt(Step.TRUST)) {
      keys.add(NodeCertificates.derive(givenAuthority(config), SEAL_PURPOSE));
    }
    return keys.stream()
        .map(key -> new Seal(new ClusterSecret(key, Uuid.ZERO_UUID), SEAL_PURPOSE))
        .toList();
  }

  /**
   * Writes the generated password of the administrator to the node's client settings.
   *
   * @throws StartupException if the file cannot be written
   */
  public static void resetLogin(NodeConfig config) {
    try {
      ClientProperties.resetLogin(config.dataDirectory());
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  private static CertificateAuthority givenAuthority(NodeConfig config) {
    return authorityOf(config, ClusterSettings.CA_DIRECTORY);
  }

  private static CertificateAuthority authorityOf(NodeConfig config, String setting) {
    Path source = Path.of(config.akka().getString(setting));
    try {
      return NodeCertificates.authorityIn(source);
    } catch (IOException failure) {
      String remedy =
          failure instanceof AccessDeniedException
              ? ""
              : ". Copy that directory from another node of the cluster. Only for a new CA, run"
                  + " 'bin/milena certs init --export DIR'";
      throw StartupException.wrongConfiguration(
          "the CA in %s (%s) cannot be imported: %s%s"
              .formatted(source, setting, problem(failure), remedy),
          failure);
    }
  }

  /**
   * Copies the CA of {@code milena.cluster.ca-directory} into the key directory, and issues the
   * node's certificates. Does nothing if that setting is absent.
   *
   * @param hasJoined whether the data directory already belongs to a cluster
   * @return whether the setting is present
   * @throws StartupException if the CA cannot be read, or if the node already has a different one
   */
  static boolean importAuthority(NodeConfig config, boolean hasJoined) {
    String setting = ClusterSettings.CA_DIRECTORY;
    if (!config.akka().hasPath(setting)) {
      return false;
    }
    if (!config.isSecured()) {
      throw StartupException.wrongConfiguration(
          setting + " is set, but the node is not secured: start it with --secure");
    }
    Path source = Path.of(config.akka().getString(setting));
    try {
      NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
      if (!new CaRotation(certificates).isAt(Step.TRUST)
          && !certificates.importAuthority(givenAuthority(config))) {
        String remedy =
            hasJoined
                ? "Either provide the original CA, or begin to replace it with "
                    + ClusterSettings.CA_ROTATION
                    + "=trust"
                : "The node has not joined a cluster yet: to use the new CA, empty the data"
                    + " directory "
                    + config.dataDirectory();
        throw StartupException.wrongConfiguration(
            "the CA in %s (%s) differs from this node's CA in %s. %s"
                .formatted(
                    source, setting, SecuredDefaults.directory(config.dataDirectory()), remedy));
      }
    } catch (IOException failure) {
      throw unusable(failure);
    }
    issueCertificates(config);
    return true;
  }

  /**
   * Returns why a running node could not use its CA at the next start, if it could not. Blocks on
   * file I/O.
   */
  public static Optional<String> authorityProblem(NodeConfig config) {
    if (!config.isSecured()) {
      return Optional.empty();
    }
    Optional<ExternalCertificates> external = ExternalCertificates.of(config);
    if (external.isPresent()) {
      return external.get().problem();
    }
    try {
      CertificateAuthority own = new NodeCertificates(config.dataDirectory()).authority();
      if (config.akka().hasPath(ClusterSettings.CA_DIRECTORY)
          && !givenAuthority(config)
              .certificate()
              .getPublicKey()
              .equals(own.certificate().getPublicKey())
          && !config.akka().hasPath(ClusterSettings.CA_ROTATION)) {
        return Optional.of(
            "the CA in %s differs from this node's CA".formatted(ClusterSettings.CA_DIRECTORY));
      }
      return Optional.empty();
    } catch (IOException failure) {
      return Optional.ofNullable(unusable(failure).getMessage());
    } catch (StartupException failure) {
      return Optional.ofNullable(failure.getMessage());
    }
  }

  /**
   * Creates any missing keys, certificates and client settings. Does nothing unless {@code
   * milena.secure} is set.
   *
   * @param isAlone whether this is the only node of the cluster, in which case it may create the CA
   * @throws StartupException if the files cannot be read or written, or if the CA is missing
   */
  public static void prepare(NodeConfig config, String clusterId, boolean isAlone) {
    if (!config.isSecured()) {
      return;
    }
    loadRevocations(config); // A new node has received them when it joined.
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    try {
      if (!certificates.hasAuthority() && !certificates.isExternal()) {
        if (!isAlone) {
          throw StartupException.wrongConfiguration(
              "the cluster's CA is missing from %s, and all nodes of a cluster must share one CA: copy ca.key, ca.pem and trusted.pem there from a node that has them. If no node has them, create them on one node with 'bin/milena certs init --data DIR'"
                  .formatted(SecuredDefaults.directory(config.dataDirectory())));
        }
        certificates.createAuthority(clusterId, now());
      }
      if (!certificates.isExternal()) {
        issueCertificates(config);
      }
      if (config.akka().getBoolean(SecuredDefaults.RESET_ADMIN)) {
        ClientProperties.resetLogin(config.dataDirectory());
      }
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  private static void issueCertificates(NodeConfig config) {
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    try {
      certificates.advertise(CertificateNames.advertised(config));
      // The files could not be loaded with the configuration if the key directory has moved.
      if (renew(certificates, CertificateNames.of(config), now())
          || config.security().ofNodes() == null) {
        config.security().load();
      }
      ClientProperties.write(config.dataDirectory());
    } catch (IOException failure) {
      throw unusable(failure);
    }
  }

  private static StartupException unusable(IOException failure) {
    String remedy = failure instanceof AccessDeniedException ? "" : SecuredDefaults.REMEDY;
    return new StartupException(
        "the node's certificates cannot be used: " + problem(failure) + remedy, failure);
  }

  static String problem(IOException failure) {
    return switch (failure) {
      case AccessDeniedException denied ->
          "permission denied for %s. Give the user %s access to that file and its directory, with chown or chmod"
              .formatted(denied.getFile(), System.getProperty("user.name"));
      case NoSuchFileException missing -> missing.getFile() + " is missing";
      default -> String.valueOf(failure.getMessage());
    };
  }

  /**
   * Renews the certificates that are due, which the listeners then reload automatically. Blocks on
   * file I/O.
   */
  public static synchronized void renew(NodeConfig config) {
    try {
      renew(new NodeCertificates(config.dataDirectory()), Set.of(), now());
    } catch (IOException failure) {
      LOG.warn("Cannot renew the certificates: {}", failure.getMessage());
    }
  }

  /** Renews the certificates that are due, and returns whether there were any. */
  private static boolean renew(NodeCertificates certificates, Set<String> hosts, Instant now)
      throws IOException {
    List<String> created = certificates.renew(hosts, false, now);
    if (created.contains(SecuredDefaults.AUTHORITY)) {
      LOG.warn(
          "The cluster's CA certificate was renewed because the old one expires in a few years."
              + " Distribute the updated {} to clients before then",
          certificates.file(SecuredDefaults.TRUSTED));
    }
    X509Certificate presented = certificates.certificates(SecuredDefaults.LISTENER).getFirst();
    Duration left = Duration.between(now, presented.getNotAfter().toInstant());
    if (left.compareTo(EXPIRY_WARNING) < 0) { // our own would have been renewed by now
      LOG.warn(
          "The certificate in {} expires in {} days and is not renewed automatically: install a"
              + " new one with 'bin/milena certs use'",
          certificates.file(SecuredDefaults.LISTENER),
          left.toDays());
    }
    return !created.isEmpty();
  }

  private static Instant now() {
    return Instant.ofEpochMilli(Clock.system().wallClockMs());
  }
}
