package io.milena.node.certificates;

import static io.milena.node.settings.ClusterSettings.CERTIFICATE_DIRECTORY;
import static io.milena.node.settings.ClusterSettings.CERTIFICATE_NAME;

import io.milena.common.files.PemFile;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.IssuedCertificates;
import io.milena.security.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate that another CA has issued to a node, in the files of a cert-manager Secret. The
 * node validates them, and uses a copy, so a faulty or partial update changes nothing.
 *
 * <p>Such a node has no CA key. It derives its other secrets from {@code milena.cluster.secret}.
 */
public final class ExternalCertificates {
  private static final Logger LOG = LoggerFactory.getLogger(ExternalCertificates.class);

  /** The secret can be guessed offline from the values that are derived from it. */
  private static final int SECRET_CHARACTERS_MIN = 32;

  private final NodeCertificates certificates;
  private final Path source;
  private final String nodeName;
  private String lastProblem = "";

  private ExternalCertificates(NodeConfig config) {
    this.certificates = new NodeCertificates(config.dataDirectory());
    this.source = Path.of(config.akka().getString(CERTIFICATE_DIRECTORY));
    this.nodeName = config.akka().getString(CERTIFICATE_NAME);
  }

  /** Returns the certificates of a node whose settings are valid, or empty if it issues its own. */
  public static Optional<ExternalCertificates> of(NodeConfig config) {
    return config.akka().hasPath(CERTIFICATE_DIRECTORY)
        ? Optional.of(new ExternalCertificates(config))
        : Optional.empty();
  }

  /**
   * Installs the certificates of a starting node, and returns false if it issues its own.
   *
   * @throws StartupException if the settings or the files are invalid
   */
  static boolean install(NodeConfig config) {
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    boolean isWanted = config.akka().hasPath(CERTIFICATE_DIRECTORY);
    if (isWanted ? certificates.hasOrHadAuthority() : certificates.isExternal()) {
      throw StartupException.wrongConfiguration(
          "%s is %s, but this node has used %s. Restore the previous settings, or stop all nodes and change the CA as docs/operations/node-keys.md describes"
              .formatted(
                  CERTIFICATE_DIRECTORY,
                  isWanted ? "set" : "not set",
                  isWanted ? "the cluster's own CA" : "an external CA"));
    }
    if (!isWanted) {
      return false;
    }
    try {
      certificates.useSharedSecret(secret(config));
      certificates.advertise(CertificateNames.advertised(config));
      new ExternalCertificates(config).copy();
      ClientProperties.write(config.dataDirectory());
    } catch (IOException failure) {
      throw StartupException.wrongConfiguration(
          "the certificates in %s cannot be used: %s"
              .formatted(CERTIFICATE_DIRECTORY, SecuritySetup.problem(failure)),
          failure);
    }
    config.security().load();
    return true;
  }

  private static String secret(NodeConfig config) throws IOException {
    String secret = config.cluster().secret().orElse("");
    String file =
        secret.isEmpty()
            ? null
            : config.akka().getValue(ClusterSettings.SECRET).origin().filename();
    if (secret.length() < SECRET_CHARACTERS_MIN
        || (file != null
            && Path.of(file).toRealPath().startsWith(config.dataDirectory().toRealPath()))) {
      throw StartupException.wrongConfiguration(
          "%s requires %s, with at least %d characters and not from a file in the data directory. Create it with 'openssl rand -hex 32', and give all nodes the same value"
              .formatted(CERTIFICATE_DIRECTORY, ClusterSettings.SECRET, SECRET_CHARACTERS_MIN));
    }
    return secret;
  }

  /** Copies the files if they have changed and are valid. Blocks on file I/O. */
  public synchronized void refresh() {
    try {
      copy();
      lastProblem = "";
    } catch (IOException failure) {
      String problem = SecuritySetup.problem(failure);
      if (!problem.equals(lastProblem)) {
        LOG.warn("The current certificates remain in use, because {}", problem);
      }
      lastProblem = problem;
    }
  }

  private void copy() throws IOException {
    Issued issued = read();
    certificates.installExternal(issued.identity(), issued.authorities());
  }

  /** Returns why the files are invalid, if they are. */
  Optional<String> problem() {
    try {
      var _ = read();
      return Optional.empty();
    } catch (IOException failure) {
      return Optional.of(SecuritySetup.problem(failure));
    }
  }

  private record Issued(Identity identity, List<X509Certificate> authorities) {}

  private Issued read() throws IOException {
    List<X509Certificate> authorities = PemFile.certificates(source.resolve("ca.crt"));
    Path chain = source.resolve("tls.crt");
    Identity identity =
        new Identity(Pem.anyKey(source.resolve("tls.key")), PemFile.certificates(chain));
    Optional<String> problem = IssuedCertificates.problem(identity, authorities, nodeName);
    if (problem.isPresent()) {
      throw new IOException(chain + " " + problem.get());
    }
    List<String> uncovered = certificates.uncoveredHosts(identity.chain().getFirst());
    if (!uncovered.isEmpty()) {
      throw new IOException(
          "%s is not valid for %s, which the node advertises: add that to its subject alternative names"
              .formatted(chain, String.join(", ", uncovered)));
    }
    return new Issued(identity, authorities);
  }
}
