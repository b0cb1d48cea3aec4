package io.milena.node.certificates;

import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets a secured node up, before it starts, and keeps its certificates valid while it runs. */
public final class Securing {

  private static final Logger LOG = LoggerFactory.getLogger(Securing.class);

  /** So long before it expires the owner of a certificate is reminded of it. */
  private static final Duration OWNERS_TURN = Duration.ofDays(30);

  private Securing() {}

  /**
   * Makes what is not there yet. Where {@code milena.secure} is not set nothing happens.
   *
   * @param isAlone whether the cluster has no other node: then it gets its authority here
   * @throws StartupException when the files cannot be read or written, or the authority is missing
   */
  public static void prepare(NodeConfig config, String clusterId, boolean isAlone) {
    if (!config.isSecured()) {
      return;
    }
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    try {
      if (!certificates.hasAuthority()) {
        if (!isAlone) {
          throw StartupException.wrongConfiguration(
              "the cluster's authority is not in %s, and this node is one of several, which must have the same: copy ca.key, ca.pem and trusted.pem there from a node that has them; if none has, 'bin/milena certs init --data DIR' makes them at one"
                  .formatted(SecuredDefaults.directory(config.dataDirectory())));
        }
        certificates.found(clusterId, Instant.now());
      }
      certificates.advertise(Names.advertised(config));
      if (renew(certificates, Names.of(config), Instant.now())) {
        config.security().load();
      }
      ClientProperties.write(config.dataDirectory());
    } catch (IOException failure) {
      throw new StartupException(
          "the node's certificates cannot be used: " + failure.getMessage(), failure);
    }
  }

  /** Replaces what is due; the listeners find it by themselves. Reads files. */
  public static void renew(NodeConfig config) {
    try {
      renew(new NodeCertificates(config.dataDirectory()), Set.of(), Instant.now());
    } catch (IOException failure) {
      LOG.warn("certificates cannot be renewed: {}", failure.getMessage());
    }
  }

  /** Whether there was anything to renew. */
  private static boolean renew(NodeCertificates certificates, Set<String> hosts, Instant now)
      throws IOException {
    List<String> made = certificates.renew(hosts, false, now);
    if (made.contains(SecuredDefaults.AUTHORITY)) {
      LOG.warn(
          "the cluster's authority has a new certificate, as the old one expires in some years:"
              + " until then clients need {} anew",
          certificates.file(SecuredDefaults.TRUSTED));
    }
    X509Certificate shown = certificates.certificates(SecuredDefaults.LISTENER).getFirst();
    Duration left = Duration.between(now, shown.getNotAfter().toInstant());
    if (left.compareTo(OWNERS_TURN) < 0) { // else it would have been renewed
      LOG.warn(
          "the certificate in {} expires in {} days, and it is yours to renew: 'bin/milena certs"
              + " use' takes another",
          certificates.file(SecuredDefaults.LISTENER),
          left.toDays());
    }
    return !made.isEmpty();
  }
}
