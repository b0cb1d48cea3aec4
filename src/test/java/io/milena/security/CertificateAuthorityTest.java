package io.milena.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.PemFile;
import io.milena.security.CertificateAuthority.Identity;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CertificateAuthorityTest {

  private static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");
  private static final String SUBJECT_KEY_ID = "2.5.29.14";
  private static final Duration YEAR = Duration.ofDays(365);

  private final CertificateAuthority authority =
      CertificateAuthority.create("Cluster of a test", NOW, YEAR.multipliedBy(10));

  @Test
  void issuedCertificatesAreTrustedByClientsThatTrustTheCa() throws Exception {
    Identity issued = authority.issue("A node", Set.of("localhost"), NOW, YEAR);

    check(issued, authority.certificate(), NOW.plus(YEAR).minusSeconds(1));

    CertificateAuthority other = CertificateAuthority.create("Cluster of a test", NOW, YEAR);
    assertThatThrownBy(() -> check(issued, other.certificate(), NOW))
        .isInstanceOf(CertPathValidatorException.class);
    assertThatThrownBy(() -> check(issued, authority.certificate(), NOW.plus(YEAR).plusSeconds(1)))
        .hasMessageContaining("validity check failed");
  }

  @Test
  void nodeCertificateCannotActAsCa() throws Exception {
    Identity node = authority.issue("A node", Set.of("localhost"), NOW, YEAR);
    Identity byNode =
        new CertificateAuthority(node.chain().getFirst(), node.key())
            .issue("Another", Set.of("localhost"), NOW, YEAR);

    assertThatThrownBy(() -> check(byNode, authority.certificate(), NOW))
        .isInstanceOf(CertPathValidatorException.class);
  }

  @Test
  void certificatesAreForNamesAndAddresses() throws Exception {
    Identity issued =
        authority.issue("A node", List.of("broker.example", "10.1.2.3", "::1"), NOW, YEAR);

    X509Certificate certificate = issued.chain().getFirst();
    assertThat(certificate.getSubjectAlternativeNames())
        .containsExactly(
            List.of(2, "broker.example"), List.of(7, "10.1.2.3"), List.of(7, "0:0:0:0:0:0:0:1"));
    assertThat(certificate.getExtendedKeyUsage())
        .containsExactly("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
  }

  @Test
  void oldAndNewCaCertificatesValidateCertificatesIssuedByEither() throws Exception {
    CertificateAuthority renewed = authority.renewed(NOW.plus(YEAR), Duration.ofDays(30_000));
    Identity before = authority.issue("A node", Set.of("localhost"), NOW, YEAR.multipliedBy(2));
    Identity after = renewed.issue("A node", Set.of("localhost"), NOW, YEAR.multipliedBy(2));

    check(before, renewed.certificate(), NOW.plus(YEAR));
    check(after, authority.certificate(), NOW.plus(YEAR));
    assertThat(renewed.certificate().getNotAfter()).isAfter("2108-01-01");
  }

  @Test
  void keysAndCertificatesRoundTrip() throws Exception {
    Identity issued = authority.issue("A node", Set.of("localhost"), NOW, YEAR);
    String text = Pem.of(issued.key()) + Pem.of(issued.chain());

    assertThat(PemFile.certificates(text)).isEqualTo(issued.chain());
    assertThat(Pem.key(text)).isEqualTo(issued.key());
  }

  @Test
  void caFromEarlierBuildIssuesAndRenewsWithTheSameNamesAndExtensions() throws Exception {
    String text;
    try (InputStream stored = getClass().getResourceAsStream("existing-ca.pem")) {
      text = new String(stored.readAllBytes(), StandardCharsets.US_ASCII);
    }
    List<X509Certificate> chain = PemFile.certificates(text);
    CertificateAuthority existing = new CertificateAuthority(chain.getLast(), Pem.key(text));

    Identity issued =
        existing.issue("A node", List.of("broker.example", "10.1.2.3", "::1"), NOW, YEAR);
    X509Certificate renewed = existing.renewed(NOW, YEAR.multipliedBy(10)).certificate();

    check(issued, existing.certificate(), NOW);
    check(new Identity(issued.key(), chain), renewed, NOW);
    assertThat(fields(renewed)).isEqualTo(fields(existing.certificate()));
    Map<String, String> expected = fields(chain.getFirst());
    expected.remove(SUBJECT_KEY_ID); // Each certificate has a new key.
    assertThat(fields(issued.chain().getFirst()))
        .containsAllEntriesOf(expected)
        .containsKey(SUBJECT_KEY_ID)
        .hasSize(expected.size() + 1);
  }

  @Test
  void bouncyCastleIsNotRegisteredAsProvider() {
    assertThat(Security.getProvider("BC")).isNull();
  }

  /** Returns the encoded names, the validity period, the algorithm and the extensions. */
  private static Map<String, String> fields(X509Certificate certificate) {
    HexFormat hex = HexFormat.of();
    Map<String, String> fields = new HashMap<>();
    fields.put("issuer", hex.formatHex(certificate.getIssuerX500Principal().getEncoded()));
    fields.put("subject", hex.formatHex(certificate.getSubjectX500Principal().getEncoded()));
    fields.put("validity", certificate.getNotBefore() + " to " + certificate.getNotAfter());
    fields.put("algorithm", certificate.getSigAlgOID());
    for (String oid : certificate.getCriticalExtensionOIDs()) {
      fields.put(oid, "critical " + hex.formatHex(certificate.getExtensionValue(oid)));
    }
    for (String oid : certificate.getNonCriticalExtensionOIDs()) {
      fields.put(oid, hex.formatHex(certificate.getExtensionValue(oid)));
    }
    return fields;
  }

  private static void check(Identity issued, X509Certificate trusted, Instant now)
      throws Exception {
    PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(trusted, null)));
    parameters.setRevocationEnabled(false);
    parameters.setDate(Date.from(now));
    CertPathValidator.getInstance("PKIX")
        .validate(
            CertificateFactory.getInstance("X.509").generateCertPath(issued.chain().subList(0, 1)),
            parameters);
  }

  @Test
  void recognizesItsCertificatesEvenIfItIsNotSelfSigned() {
    Instant now = Instant.now();
    Duration day = Duration.ofDays(1);
    CertificateAuthority root = CertificateAuthority.create("root", now, day);
    var signed = root.issue("intermediate", Set.of("localhost"), now, day);
    var intermediate = new CertificateAuthority(signed.chain().getFirst(), signed.key());
    var node = intermediate.issue("node", Set.of("localhost"), now, day);

    assertThat(intermediate.isIntact()).isTrue();
    assertThat(intermediate.hasIssued(node)).isTrue();
    assertThat(root.hasIssued(node)).isFalse();
  }
}
