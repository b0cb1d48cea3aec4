package io.milena.node.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.security.CompanyCa;
import io.milena.security.CompanyCa.Issued;
import io.milena.security.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gives a node, which does not start, valid and invalid certificates from an external CA. */
class ExternalCertificatesTest {

  private static final String NAME = "nodes.example";
  private static final CompanyCa COMPANY = new CompanyCa("Company");

  @TempDir Path root;

  private final Map<String, String> settings = new HashMap<>();
  private List<Path> files = List.of();
  private Path data;
  private Issued valid;

  @BeforeEach
  void configure() throws Exception {
    data = Files.createDirectory(root.resolve("data"));
    valid = COMPANY.issue("EC", true, NAME);
    settings.put("milena.secure", "true");
    settings.put("milena.key-directory", root.resolve("keys").toString());
    settings.put("milena.cluster.certificate-directory", root.resolve("tls").toString());
    settings.put("milena.cluster.certificate-name", NAME);
    settings.put("milena.cluster.secret", "s".repeat(32));
    settings.put("listeners", "SASL_SSL://127.0.0.1:9092");
    settings.put("advertised.listeners", "SASL_SSL://127.0.0.1:9092");
  }

  private NodeConfig start(Issued issued) throws Exception {
    CompanyCa.mount(root.resolve("tls"), issued, COMPANY.pem());
    Optional<String> none = Optional.empty();
    NodeConfig config =
        NodeConfig.load(new StartOptions(data, none, none, none, none, files, settings));
    var _ = SecuritySetup.install(config, false);
    return config;
  }

  private void assertRejected(Issued issued, String reason) {
    assertThatThrownBy(() -> start(issued)).hasMessageContaining(reason);
  }

  @Test
  void rejectsCertificatesThatPeersOrClientsWouldReject() throws Exception {
    Issued other = COMPANY.issue("EC", true, "other.example", "*.example");
    String edwards = Pem.of(KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPrivate());

    assertRejected(other, "lacks the name");
    assertRejected(COMPANY.issue("EC", false, NAME), "TLS client authentication");
    assertRejected(new CompanyCa("Other").issue("EC", true, NAME), "certification path");
    assertRejected(new Issued(valid.certificate(), other.key()), "certificate of the private key");
    assertRejected(new Issued(valid.certificate(), edwards), "neither an RSA nor an ECDSA key");
    assertRejected(new Issued(valid.certificate(), ""), "no unencrypted private key");
    assertRejected(new Issued(COMPANY.pem(), Pem.of(COMPANY.authority().key())), "CA certificate");
    settings.put("advertised.listeners", "SASL_SSL://a.example:9092");
    assertRejected(valid, "is not valid for a.example");
  }

  @Test
  void rejectsIncompleteSettings() throws Exception {
    settings.put("milena.cluster.secret", "short");
    assertRejected(valid, "at least 32 characters");

    settings.remove("milena.cluster.secret");
    String secret = "milena.cluster.secret = " + "s".repeat(32);
    files = List.of(Files.writeString(data.resolve("milena.conf"), secret));
    assertRejected(valid, "not from a file in the data directory");

    settings.put("milena.cluster.ca-directory", "ca");
    assertRejected(valid, "has no CA of its own");

    settings.put("milena.cluster.certificate-name", "*.example");
    assertRejected(valid, "without a wildcard");
  }

  @Test
  void neverReplacesTheClustersOwnCa() throws Exception {
    new NodeCertificates(data).createAuthority("cluster", Instant.now());

    assertRejected(valid, "has used the cluster's own CA");
    assertThat(new NodeCertificates(data).hasAuthority()).isTrue();
  }

  @Test
  void aFaultyUpdateIsReportedAndChangesNothing() throws Exception {
    NodeConfig config = start(valid);
    String before = Files.readString(data.resolve("security/node.pem"));

    CompanyCa.mount(root.resolve("tls"), valid, new CompanyCa("Other").pem());
    ExternalCertificates.of(config).orElseThrow().refresh();

    assertThat(data.resolve("security/node.pem")).hasContent(before);
    assertThat(data.resolve("security/trusted.pem")).hasContent(COMPANY.pem());
    assertThat(SecuritySetup.authorityProblem(config).orElseThrow()).contains("tls.crt");
  }
}
