package io.milena.node.certificates;

import static io.milena.node.settings.SecuredDefaults.AUTHORITY;
import static io.milena.node.settings.SecuredDefaults.NODE;

import io.milena.broker.nodes.JoinResponse;
import io.milena.cluster.ClusterInfo;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PemFile;
import io.milena.common.files.TextFile;
import io.milena.metadata.config.NodeRevocations;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.CertificateAuthority;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.ClusterSecret;
import io.milena.security.NodeTrust;
import io.milena.security.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.Uuid;

/**
 * The keys and certificates of a node in a secured cluster. A running node reloads these files when
 * they change.
 *
 * <pre>
 * DIR/security/ca.key        the CA's key; every node has it, to renew certificates and admit nodes
 * DIR/security/ca.pem        the cluster's CA certificate, which nodes trust for inter-node TLS
 * DIR/security/node.pem      the key, certificate and CA certificate for inter-node TLS
 * DIR/security/listener.pem  the same for clients; may be issued by another CA
 * DIR/security/trusted.pem   the CA certificates that clients must trust; not secret
 * DIR/security/revocations   the node's copy of the {@link NodeRevocations}
 * DIR/security/advertised    the node's advertised hosts, one per line
 * </pre>
 *
 * <p>The files with a key are links to the node's {@link KeyDirectory}. A node with {@link
 * ExternalCertificates} has {@code shared.key} instead of {@code ca.key}.
 *
 * <p>During a {@link CaRotation}, {@code ca.pem} also contains the other CA, in second place.
 */
public final class NodeCertificates {

  private static final String ADVERTISED = "advertised";

  private static final String REVOCATIONS = "revocations";
  static final String AUTHORITY_KEY = "ca.key";
  static final String ID_PURPOSE = "rotation ID";
  static final String SHARED_KEY = "shared.key";

  private static final Duration CA_VALIDITY = Duration.ofDays(10 * 365);
  private static final Duration VALIDITY = Duration.ofDays(365);

  private final Path directory;
  private final KeyDirectory keys;

  /** Accesses the certificates of a data directory, which need not exist yet. */
  public NodeCertificates(Path dataDirectory) {
    this.directory = SecuredDefaults.directory(dataDirectory);
    this.keys = new KeyDirectory(dataDirectory);
  }

  /** Returns the path of one of the files. */
  public Path file(String name) {
    return directory.resolve(name);
  }

  /** Returns whether the CA exists, which is required to issue the other certificates. */
  public boolean hasAuthority() {
    return Files.exists(file(AUTHORITY_KEY));
  }

  boolean hasLostAuthority() {
    return !hasAuthority() && hasOrHadAuthority();
  }

  boolean hasOrHadAuthority() {
    return hasOrHad(AUTHORITY_KEY) || (hasOrHad(NODE) && !isExternal());
  }

  /** Returns whether the node uses {@link ExternalCertificates}, and therefore has no CA. */
  public boolean isExternal() {
    return hasOrHad(SHARED_KEY);
  }

  /** A link remains if the key directory is lost. */
  private boolean hasOrHad(String name) {
    return Files.exists(file(name), LinkOption.NOFOLLOW_LINKS);
  }

  /** Returns whether the listeners have a certificate that the node cannot create again. */
  boolean hasListenerOfOperator() throws IOException {
    return !isExternal()
        && Files.exists(file(SecuredDefaults.LISTENER))
        && !certificates(SecuredDefaults.LISTENER)
            .getFirst()
            .getSubjectX500Principal()
            .equals(new X500Principal("CN=" + CertificateAuthority.NODE_NAME));
  }

  /** Stores the secret from which a node without a CA key derives the others. */
  void useSharedSecret(String secret) throws IOException {
    Files.createDirectories(directory);
    if (differs(SHARED_KEY, secret)) {
      keys.write(file(SHARED_KEY), secret);
    }
  }

  /** Uses a certificate from another CA for all traffic. An unchanged file is not written. */
  void installExternal(Identity identity, List<X509Certificate> authorities) throws IOException {
    String trusted = Pem.of(authorities);
    for (String name : List.of(AUTHORITY, SecuredDefaults.TRUSTED)) {
      if (differs(name, trusted)) {
        AtomicFileWriter.write(file(name), trusted);
      }
    }
    String own = Pem.of(identity.key()) + Pem.of(identity.chain());
    for (String name : List.of(NODE, SecuredDefaults.LISTENER)) {
      if (differs(name, own)) {
        keys.write(file(name), own);
      }
    }
  }

  private boolean differs(String name, String text) throws IOException {
    return !Files.exists(file(name))
        || !Arrays.equals(Files.readAllBytes(file(name)), text.getBytes(StandardCharsets.UTF_8));
  }

  /** Loads the cluster's CA. */
  public CertificateAuthority authority() throws IOException {
    return authorityIn(directory);
  }

  /** A corrupt key usually still parses, and must reach neither a certificate nor a new node. */
  private CertificateAuthority verifiedAuthority() throws IOException {
    CertificateAuthority authority = authority();
    if (!authority.isIntact()) {
      throw new IOException("ca.key and ca.pem in " + directory + " do not match");
    }
    return authority;
  }

  /**
   * Derives a secret for the given purpose from the CA's key, so that only nodes can compute it.
   * The cluster secret is not suitable: if the cluster was initially unsecured, anyone could
   * request it.
   */
  public String derive(String purpose) {
    try {
      return isExternal()
          ? derive(Files.readString(file(SHARED_KEY)), purpose)
          : derive(authority(), purpose);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  static String derive(CertificateAuthority authority, String purpose) {
    return derive(Pem.of(authority.key()), purpose);
  }

  private static String derive(String key, String purpose) {
    return new ClusterSecret(key, Uuid.ZERO_UUID).derive(purpose);
  }

  /** Returns the secret with which a node that has the CA joins the cluster without a token. */
  public String joinSecret() {
    return derive("joining");
  }

  /** Returns the ID of the CA, which does not reveal its key. */
  public String authorityId() {
    return derive(ID_PURPOSE);
  }

  /** Returns the stored revocations. */
  NodeRevocations revocations() throws IOException {
    Path file = file(REVOCATIONS);
    return NodeRevocations.parse(Files.exists(file) ? Files.readString(file) : "")
        .orElseThrow(() -> new IOException(file + " is corrupt: copy it from another node"));
  }

  /** Stores revocations. The next renewal adds their proofs to the node's certificate. */
  void store(NodeRevocations revocations) throws IOException {
    AtomicFileWriter.writeSecret(file(REVOCATIONS), revocations.text());
  }

  /** Loads the CA in a directory that has the files {@code ca.pem} and {@code ca.key}. */
  static CertificateAuthority authorityIn(Path directory) throws IOException {
    return authority(
        TextFile.read(directory.resolve(AUTHORITY))
            + TextFile.read(directory.resolve(AUTHORITY_KEY)),
        directory);
  }

  private static CertificateAuthority authority(String text, Path directory) throws IOException {
    try {
      return new CertificateAuthority(PemFile.certificates(text).getFirst(), Pem.key(text));
    } catch (GeneralSecurityException | NoSuchElementException e) {
      throw new IOException("the CA in " + directory + " is corrupt", e);
    }
  }

  /**
   * Creates a new CA for a cluster that is being bootstrapped.
   *
   * @throws IOException if the node has lost the key of a CA, which its clients still trust
   */
  public void createAuthority(String clusterId, Instant now) throws IOException {
    if (hasLostAuthority()) {
      throw new IOException(
          "%s is missing: restore it, or delete %s to create a new CA"
              .formatted(file(AUTHORITY_KEY), directory));
    }
    CertificateAuthority authority = newAuthority(clusterId, now);
    begin(authority, Pem.of(List.of(authority.certificate())));
  }

  private static CertificateAuthority newAuthority(String clusterId, Instant now) {
    return CertificateAuthority.create("Milena cluster " + clusterId, now, CA_VALIDITY);
  }

  /**
   * Creates the CA of a future cluster outside any data directory, together with the client
   * settings of its administrator. Nodes read it with {@link #importAuthority}.
   *
   * @throws FileAlreadyExistsException if the directory already has a CA
   */
  public static void exportNewAuthority(Path target, Instant now) throws IOException {
    if (Files.exists(target.resolve(AUTHORITY_KEY))) {
      throw new FileAlreadyExistsException(target.resolve(AUTHORITY_KEY).toString());
    }
    CertificateAuthority authority = newAuthority(Uuid.randomUuid().toString(), now);
    Files.createDirectories(target);
    ClientProperties.writePortable(target, authority);
    AtomicFileWriter.write(target.resolve(AUTHORITY), Pem.of(List.of(authority.certificate())));
    AtomicFileWriter.writeSecret(target.resolve(AUTHORITY_KEY), Pem.of(authority.key()));
  }

  /**
   * Stores a CA, unless this node has it already.
   *
   * @return false if this node has a different CA, which is left unchanged
   */
  boolean importAuthority(CertificateAuthority given) throws IOException {
    if (hasAuthority() || hasLostAuthority()) {
      // The keys are compared, because nodes renew the CA's certificate.
      boolean isSame =
          certificates(AUTHORITY)
              .getFirst()
              .getPublicKey()
              .equals(given.certificate().getPublicKey());
      if (isSame && !hasAuthority()) {
        keys.write(file(AUTHORITY_KEY), Pem.of(given.key()));
      }
      return isSame;
    }
    begin(given, Pem.of(List.of(given.certificate())));
    return true;
  }

  /** Trusts a second CA for connections between nodes, and from clients on this machine. */
  void addAuthority(X509Certificate other) throws IOException {
    writeAuthorities(authority().certificate(), List.of(other));
    trust(List.of(other));
  }

  /**
   * Makes a trusted CA the one that issues certificates, and deletes those of the previous CA. If
   * this method is interrupted, it must be repeated before the files are used.
   */
  void switchAuthority(CertificateAuthority next) throws IOException {
    List<X509Certificate> previous =
        withoutKeysOf(List.of(next.certificate()), certificates(AUTHORITY));
    writeAuthorities(next.certificate(), previous);
    keys.write(file(AUTHORITY_KEY), Pem.of(next.key()));
    for (String name : List.of(NODE, SecuredDefaults.LISTENER)) {
      if (Files.exists(file(name))) {
        X500Principal issuer = certificates(name).getFirst().getIssuerX500Principal();
        if (previous.stream().anyMatch(old -> old.getSubjectX500Principal().equals(issuer))) {
          Files.delete(file(name));
        }
      }
    }
  }

  /** Stops trusting the second CA. The CAs that the operator has added remain trusted. */
  void removeOtherAuthorities() throws IOException {
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), trustedWithoutOtherAuthorities());
    writeAuthorities(authority().certificate(), List.of());
  }

  private String trustedWithoutOtherAuthorities() throws IOException {
    return Pem.of(withoutKeysOf(otherAuthorities(), certificates(SecuredDefaults.TRUSTED)));
  }

  private List<X509Certificate> otherAuthorities() throws IOException {
    return certificates(AUTHORITY).stream().skip(1).toList();
  }

  private void writeAuthorities(X509Certificate own, List<X509Certificate> others)
      throws IOException {
    AtomicFileWriter.write(file(AUTHORITY), Pem.of(List.of(own)) + Pem.of(others));
  }

  /** Compares the keys, because a CA that was renewed has several certificates. */
  private static List<X509Certificate> withoutKeysOf(
      List<X509Certificate> excluded, List<X509Certificate> all) {
    List<PublicKey> keys = excluded.stream().map(X509Certificate::getPublicKey).toList();
    return all.stream().filter(each -> !keys.contains(each.getPublicKey())).toList();
  }

  /** Stores the CA that a node of the cluster sent in its join response. */
  public void join(JoinResponse joinResponse) throws IOException {
    if (joinResponse.revocations() != null && !joinResponse.revocations().isEmpty()) {
      Files.createDirectories(directory);
      AtomicFileWriter.writeSecret(file(REVOCATIONS), joinResponse.revocations());
    }
    if (!isExternal()) {
      begin(authority(joinResponse.authority(), directory), joinResponse.trusted());
    }
  }

  private void begin(CertificateAuthority authority, String trusted) throws IOException {
    Files.createDirectories(directory);
    Files.deleteIfExists(file(NODE));
    Files.deleteIfExists(file(SecuredDefaults.LISTENER));
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), trusted);
    writeAuthorities(authority.certificate(), List.of());
    // The key is written last, because its presence marks the CA as complete.
    keys.write(file(AUTHORITY_KEY), Pem.of(authority.key()));
  }

  /** Returns the join response for a new node, which includes the CA if there is one. */
  public JoinResponse admit(ClusterInfo cluster, NodeRevocations revocations) {
    if (isExternal()) {
      return new JoinResponse("", "", "", cluster, null);
    }
    try {
      return new JoinResponse(
          "",
          Files.readString(file(AUTHORITY)) + Pem.of(verifiedAuthority().key()),
          trustedWithoutOtherAuthorities(),
          cluster,
          revocations.text());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * Issues missing certificates, and replaces those that are past two thirds of their validity
   * period or lack a host name. The operator must renew certificates from another CA.
   *
   * @param hosts the node's host names and IP addresses; empty to keep the current ones
   * @param isEarly whether to also replace certificates that are not due yet, except for the CA's
   * @return the names of the files that were written
   * @throws IOException also if the CA or one of its certificates is corrupt
   */
  public List<String> renew(Set<String> hosts, boolean isEarly, Instant now) throws IOException {
    List<String> created = new ArrayList<>();
    CertificateAuthority authority = verifiedAuthority();
    if (isDue(authority.certificate(), now)) {
      authority = renewAuthority(authority, now);
      created.add(AUTHORITY);
    }
    for (String name : List.of(NODE, SecuredDefaults.LISTENER)) {
      boolean isThere = Files.exists(file(name));
      Set<String> wanted =
          new HashSet<>(
              hosts.isEmpty() ? hosts(certificates(isThere ? name : NODE).getFirst()) : hosts);
      wanted.removeIf(host -> host.endsWith(NodeRevocations.PROOF_SUFFIX));
      if (!isThere
          || isReplaced(certificates(name).getFirst(), authority, wanted, isEarly, now)
          || (name.equals(NODE) && lacksProofs(certificates(NODE).getFirst()))) {
        Identity issued = authority.issue(CertificateAuthority.NODE_NAME, wanted, now, VALIDITY);
        if (name.equals(NODE)) {
          issued = ofNode(authority, issued, wanted, now);
        }
        keys.write(file(name), Pem.of(issued.key()) + Pem.of(issued.chain()));
        created.add(name);
      } else {
        verify(name, authority);
      }
    }
    return created;
  }

  private boolean lacksProofs(X509Certificate current) throws IOException {
    return !hosts(current).containsAll(revocations().proofs(NodeTrust.keyId(current)));
  }

  /**
   * Issues the certificate for other nodes. It keeps an existing key, by which they recognize this
   * node if it misses the removal of another.
   */
  private Identity ofNode(
      CertificateAuthority authority, Identity fresh, Set<String> hosts, Instant now)
      throws IOException {
    Identity own = fresh;
    if (Files.exists(file(NODE))
        && !(certificates(NODE).getFirst().getPublicKey() instanceof RSAPublicKey)) {
      verify(NODE, authority);
      own = identity(NODE);
    }
    X509Certificate certificate = own.chain().getFirst();
    Set<String> names = new HashSet<>(hosts);
    names.addAll(revocations().proofs(NodeTrust.keyId(certificate)));
    KeyPair pair = new KeyPair(certificate.getPublicKey(), own.key());
    return authority.issue(CertificateAuthority.NODE_NAME, pair, names, now, VALIDITY);
  }

  private Identity identity(String name) throws IOException {
    try {
      return new Identity(Pem.key(Files.readString(file(name))), certificates(name));
    } catch (GeneralSecurityException e) {
      throw new IOException(file(name) + " is corrupt: " + e.getMessage(), e);
    }
  }

  /** TLS would load a certificate with a flipped bit, and only its peers would reject it. */
  private void verify(String name, CertificateAuthority authority) throws IOException {
    List<X509Certificate> chain = certificates(name);
    boolean isFromOperator =
        !name.equals(NODE) && chain.stream().noneMatch(each -> isRenewed(each, authority));
    if (isFromOperator || chain.getFirst().getPublicKey() instanceof RSAPublicKey) {
      return;
    }
    if (!authority.hasIssued(identity(name))) {
      throw new IOException(file(name) + " is corrupt, or from another CA");
    }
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

  /**
   * Returns whether nodes renew a certificate automatically, which they do if the cluster's CA
   * issued it.
   */
  public static boolean isRenewed(X509Certificate certificate, CertificateAuthority authority) {
    return certificate
        .getIssuerX500Principal()
        .equals(authority.certificate().getSubjectX500Principal());
  }

  /**
   * Renews the CA certificate with the same key, so that both the old and the new one validate all
   * issued certificates.
   */
  private CertificateAuthority renewAuthority(CertificateAuthority old, Instant now)
      throws IOException {
    CertificateAuthority renewed = old.renewed(now, CA_VALIDITY);
    List<X509Certificate> trusted = new ArrayList<>(certificates(SecuredDefaults.TRUSTED));
    trusted.remove(old.certificate());
    trusted.add(renewed.certificate());
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), Pem.of(trusted));
    writeAuthorities(renewed.certificate(), otherAuthorities());
    return renewed;
  }

  /** Records the hosts that a listener certificate must cover. */
  void advertise(Set<String> hosts) throws IOException {
    AtomicFileWriter.write(file(ADVERTISED), String.join("\n", hosts));
  }

  /**
   * Returns the advertised hosts that a certificate does not cover, and for which clients would
   * therefore reject it. The list is empty if the node has never started.
   */
  public List<String> uncoveredHosts(X509Certificate certificate) throws IOException {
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

  /** Installs a listener certificate that the operator provides and must renew. */
  public void installListenerCertificate(String key, String chain) throws IOException {
    String text = key.strip() + "\n" + chain;
    Optional<Path> own = keys.own();
    if (own.isPresent() && keys.isDurable(own.get())) {
      keys.write(file(SecuredDefaults.LISTENER), text);
    } else {
      AtomicFileWriter.writeSecret(file(SecuredDefaults.LISTENER), text);
    }
  }

  /** Adds CA certificates to the trust store that clients on this machine use. */
  public void trust(List<X509Certificate> authorities) throws IOException {
    Set<X509Certificate> trusted = new LinkedHashSet<>(certificates(SecuredDefaults.TRUSTED));
    trusted.addAll(authorities);
    AtomicFileWriter.write(file(SecuredDefaults.TRUSTED), Pem.of(List.copyOf(trusted)));
  }

  /** Returns the certificates in one of the files. */
  public List<X509Certificate> certificates(String name) throws IOException {
    return PemFile.certificates(file(name));
  }

  /** Returns whether two thirds of a certificate's validity period have passed. */
  static boolean isDue(X509Certificate certificate, Instant now) {
    Instant from = certificate.getNotBefore().toInstant();
    Duration validity = Duration.between(from, certificate.getNotAfter().toInstant());
    return now.isAfter(from.plusSeconds(validity.toSeconds() * 2 / 3));
  }

  private static Set<String> hosts(X509Certificate certificate) throws IOException {
    try {
      Set<String> hosts = new HashSet<>();
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        hosts.add(String.valueOf(name.get(1)));
      }
      return hosts;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot read the subject alternative names of a certificate", e);
    }
  }
}
