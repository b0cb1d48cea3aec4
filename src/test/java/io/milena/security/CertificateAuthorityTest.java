package io.milena.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.security.CertificateAuthority.Identity;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CertificateAuthorityTest {

  private static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");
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

    assertThat(Pem.certificates(text)).isEqualTo(issued.chain());
    assertThat(Pem.key(text)).isEqualTo(issued.key());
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
}
