package io.milena.node.certificates;

import static io.milena.node.settings.SecuredDefaults.AUTHORITY;
import static io.milena.node.settings.SecuredDefaults.NODE;

import io.milena.cluster.ClusterInfo;
import io.milena.files.AtomicFileWriter;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.CertificateAuthority;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.ClusterSecret;
import io.milena.security.Pem;
import io.milena.wire.handler.nodes.Admission;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * The keys and certificates of a node in a secured cluster. A running node takes over what changes
 * here.
 *
 * <pre>
 * DIR/security/ca.key        the authority's key: every node has it, to renew its own certificates and let others join
 * DIR/security/ca.pem        the cluster's authority, whom nodes trust among themselves
 * DIR/security/node.pem      what this node shows them: its key, its certificate, the authority's
 * DIR/security/listener.pem  what it shows to clients, in the same order; may be of another authority
 * DIR/security/trusted.pem   whom clients must trust for that; not secret
 * DIR/security/advertised    the hosts at which clients are told to reach the node, one a line
 * </pre>
 */
public final class NodeCertificates {

  private static final String ADVERTISED = "advertised";

  private static final String AUTHORITY_KEY = "ca.key";

  private static final Duration LIFE_OF_AUTHORITY = Duration.ofDays(10 * 365);
  private static final Duration LIFE = Duration.ofDays(365);

  private static final String SUBJECT = "Milena node";

  private final Path directory;

  /** Those of a data directory, which need not have any yet. */
  public NodeCertificates(Path dataDirectory) {
    this.directory = SecuredDefaults.directory(dataDirectory);
  }

  /** Where one of them is. */
  public Path file(String name) {
    return directory.resolve(name);
  }

  /** Whether there is an authority, without which the others cannot be made. */
  public boolean hasAuthority() {
    return Files.exists(file(AUTHORITY_KEY));
  }

  /** The cluster's authority. */
  public CertificateAuthority authority() throws IOException {
    return authority(Files.readString(file(AUTHORITY)) + Files.readString(file(AUTHORITY_KEY)));
  }

  /**
   * A secret for one purpose that every node can tell, and nobody else. The cluster's own secret
   * would not do: if the cluster began open, it was told to whoever asked.
   */
  public String derive(String purpose) {
    try {
      return new ClusterSecret(Pem.of(authority().key()), Uuid.ZERO_UUID).derive(purpose);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private CertificateAuthority authority(String text) throws IOException {
    try {
      return new CertificateAuthority(Pem.certificates(text).getFirst(), Pem.key(text));
    } catch (GeneralSecurityException | NoSuchElementException damaged) {
      throw new IOException("the authority in " + directory + " is damaged", damaged);
    }
  }

  /** Begins with a new authority, for a cluster that is founded. */
  public void found(String clusterId, Instant now) throws IOException {
    CertificateAuthority authority =
        CertificateAuthority.create("Milena cluster " + clusterId, now, LIFE_OF_AUTHORITY);
    begin(authority, Pem.of(List.of(authority.certificate())));
  }

  /** Begins with what another node of the cluster has told. */
  public void join(Admission admission) throws IOException {
    begin(authority(admission.authority()), admission.trusted());
  }

  private void begin(CertificateAuthority authority, String trusted) throws IOException {
    Files.createDirectories(directory);
    Files.deleteIfExists(file(NODE));
    Files.deleteIfExists(file(SecuredDefaults.LISTENER));
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), trusted);
    AtomicFileWriter.write(file(AUTHORITY), Pem.of(List.of(authority.certificate())));
    AtomicFileWriter.writeSecret(
        file(AUTHORITY_KEY), Pem.of(authority.key())); // with it all are there
  }

  /** What another node needs to join. */
  public Admission admit(ClusterInfo cluster) {
    try {
      return new Admission(
          "",
          Files.readString(file(AUTHORITY)) + Files.readString(file(AUTHORITY_KEY)),
          Files.readString(file(SecuredDefaults.TRUSTED)),
          Optional.of(cluster));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * Makes what is not there, and replaces what has lived for two thirds of its time or lacks a
   * name. Certificates of another authority are their owner's to renew.
   *
   * @param hosts names and addresses by which the node is reached; empty for those it has
   * @param isEarly whether what is not due is replaced, too, but for the authority
   * @return the files that are new
   */
  public List<String> renew(Set<String> hosts, boolean isEarly, Instant now) throws IOException {
    List<String> made = new ArrayList<>();
    CertificateAuthority authority = authority();
    if (isDue(authority.certificate(), now)) {
      authority = renewAuthority(authority, now);
      made.add(AUTHORITY);
    }
    for (String name : List.of(NODE, SecuredDefaults.LISTENER)) {
      boolean isThere = Files.exists(file(name));
      Set<String> wanted =
          hosts.isEmpty() ? hosts(certificates(isThere ? name : NODE).getFirst()) : hosts;
      if (!isThere || isReplaced(certificates(name).getFirst(), authority, wanted, isEarly, now)) {
        Identity issued = authority.issue(SUBJECT, wanted, now, LIFE);
        AtomicFileWriter.writeSecret(file(name), Pem.of(issued.key()) + Pem.of(issued.chain()));
        made.add(name);
      }
    }
    return made;
  }

  private static boolean isReplaced(
      X509Certificate current,
      CertificateAuthority authority,
      Set<String> hosts,
      boolean isEarly,
      Instant now)
      throws IOException {
    return isRenewed(current, authority)
        && (isEarly || isDue(current, now) || !hosts(current).containsAll(hosts));
  }

  /** Whether nodes renew a certificate by themselves: those of their cluster's authority. */
  public static boolean isRenewed(X509Certificate certificate, CertificateAuthority authority) {
    return certificate
        .getIssuerX500Principal()
        .equals(authority.certificate().getSubjectX500Principal());
  }

  /** With the same key: who trusts either certificate trusts what was issued with both. */
  private CertificateAuthority renewAuthority(CertificateAuthority old, Instant now)
      throws IOException {
    CertificateAuthority renewed = old.renewed(now, LIFE_OF_AUTHORITY);
    List<X509Certificate> trusted = new ArrayList<>(certificates(SecuredDefaults.TRUSTED));
    trusted.remove(old.certificate());
    trusted.add(renewed.certificate());
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), Pem.of(trusted));
    AtomicFileWriter.write(file(AUTHORITY), Pem.of(List.of(renewed.certificate())));
    return renewed;
  }

  /** Remembers for what hosts a certificate of listeners must be. */
  void advertise(Set<String> hosts) throws IOException {
    AtomicFileWriter.write(file(ADVERTISED), String.join("\n", hosts));
  }

  /**
   * The hosts at which clients are told to reach the node, and would refuse a certificate; none
   * where the node has not started yet.
   */
  public List<String> advertisedWithout(X509Certificate certificate) throws IOException {
    if (!Files.exists(file(ADVERTISED))) {
      return List.of();
    }
    Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    names.addAll(hosts(certificate));
    return Files.readAllLines(file(ADVERTISED)).stream()
        .filter(host -> !names.contains(host))
        .filter(host -> !names.contains(host.replaceFirst("^[^.]+(?=[.])", "*"))) // RFC 6125, 6.4.3
        .toList();
  }

  /** Has listeners show another certificate, whose owner renews it. */
  public void show(String key, String chain) throws IOException {
    AtomicFileWriter.writeSecret(file(SecuredDefaults.LISTENER), key.strip() + "\n" + chain);
  }

  /** Has clients on this machine trust other authorities at listeners, too. */
  public void trust(List<X509Certificate> authorities) throws IOException {
    Set<X509Certificate> trusted = new LinkedHashSet<>(certificates(SecuredDefaults.TRUSTED));
    trusted.addAll(authorities);
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), Pem.of(List.copyOf(trusted)));
  }

  /** The certificates in one of the files. */
  public List<X509Certificate> certificates(String name) throws IOException {
    try {
      List<X509Certificate> found = Pem.certificates(Files.readString(file(name)));
      if (found.isEmpty()) {
        throw new IOException(file(name) + " has no certificate in it");
      }
      return found;
    } catch (GeneralSecurityException damaged) {
      throw new IOException(file(name) + " is damaged: " + damaged.getMessage(), damaged);
    }
  }

  /** Whether two thirds of its life are over. */
  static boolean isDue(X509Certificate certificate, Instant now) {
    Instant from = certificate.getNotBefore().toInstant();
    Duration life = Duration.between(from, certificate.getNotAfter().toInstant());
    return now.isAfter(from.plusSeconds(life.toSeconds() * 2 / 3));
  }

  private static Set<String> hosts(X509Certificate certificate) throws IOException {
    try {
      Set<String> hosts = new HashSet<>();
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        hosts.add(String.valueOf(name.get(1)));
      }
      return hosts;
    } catch (GeneralSecurityException damaged) {
      throw new IOException("a certificate's names cannot be read", damaged);
    }
  }
}
