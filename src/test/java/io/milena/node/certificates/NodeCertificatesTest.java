package io.milena.node.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cluster.ClusterInfo;
import io.milena.metadata.config.NodeRevocations;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.CertificateAuthority;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeCertificatesTest {

  private static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");
  private static final Set<String> HOSTS = Set.of("localhost", "127.0.0.1");

  @TempDir Path data;
  private NodeCertificates certificates;

  @BeforeEach
  void found() throws Exception {
    certificates = new NodeCertificates(data.resolve("1"));
    certificates.createAuthority("a-cluster", NOW);
    assertThat(certificates.renew(HOSTS, false, NOW))
        .containsExactly(SecuredDefaults.NODE, SecuredDefaults.LISTENER);
  }

  private List<String> renewAfterDays(int days) throws Exception {
    return certificates.renew(HOSTS, false, NOW.plus(Duration.ofDays(days)));
  }

  @Test
  void onlyTheOwnerReadsKeys() throws Exception {
    try (Stream<Path> files = Files.list(SecuredDefaults.directory(data.resolve("1")))) {
      for (Path file : files.toList()) {
        boolean hasKey = Files.readString(file).contains("PRIVATE KEY");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
            .as("%s", file)
            .isEqualTo(hasKey ? "rw-------" : "rw-r--r--");
      }
    }
  }

  @Test
  void certificatesAreRenewedAfterTwoThirdsOfTheirTimeOrForAnotherName() throws Exception {
    assertThat(renewAfterDays(240)).isEmpty();
    assertThat(certificates.renew(Set.of("broker.example"), false, NOW)).hasSize(2);
    assertThat(renewAfterDays(250)).hasSize(2);
    assertThat(renewAfterDays(251)).isEmpty();
  }

  @Test
  void clientsOfOldCaTrustRenewedCertificates() throws Exception {
    CertificateAuthority old = certificates.authority();

    assertThat(renewAfterDays(2_500)).contains(SecuredDefaults.AUTHORITY);

    assertThat(certificates.authority().certificate()).isNotEqualTo(old.certificate());
    certificates
        .certificates(SecuredDefaults.LISTENER)
        .getFirst()
        .verify(old.certificate().getPublicKey());
    assertThat(certificates.certificates(SecuredDefaults.TRUSTED))
        .containsExactly(certificates.authority().certificate());
  }

  @Test
  void doesNotRenewCertificateFromExternalCa() throws Exception {
    CertificateAuthority companyCa =
        CertificateAuthority.create("Company", NOW, Duration.ofDays(90));
    Identity own = companyCa.issue("broker.example", HOSTS, NOW, Duration.ofDays(30));
    certificates.trust(List.of(companyCa.certificate()));
    certificates.installListenerCertificate(Pem.of(own.key()), Pem.of(own.chain()));

    assertThat(renewAfterDays(300)).containsExactly(SecuredDefaults.NODE);
    assertThat(certificates.certificates(SecuredDefaults.LISTENER)).isEqualTo(own.chain());

    Files.delete(certificates.file(SecuredDefaults.LISTENER));
    assertThat(certificates.renew(Set.of(), false, NOW)).containsExactly(SecuredDefaults.LISTENER);
  }

  @Test
  void joiningNodeReceivesSameCaAndTrustStore() throws Exception {
    CertificateAuthority companyCa =
        CertificateAuthority.create("Company", NOW, Duration.ofDays(90));
    certificates.trust(List.of(companyCa.certificate()));
    NodeCertificates joined = new NodeCertificates(data.resolve("2"));
    ClusterInfo cluster = new ClusterInfo(Uuid.randomUuid(), 1, List.of(), "secret");

    joined.join(certificates.admit(cluster, NodeRevocations.NONE));

    assertThat(joined.authority()).isEqualTo(certificates.authority());
    assertThat(joined.certificates(SecuredDefaults.TRUSTED))
        .containsExactly(certificates.authority().certificate(), companyCa.certificate());
  }
}
