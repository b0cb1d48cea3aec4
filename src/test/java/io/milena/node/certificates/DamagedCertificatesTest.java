package io.milena.node.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.config.NodeRevocations;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartOptions;
import io.milena.node.settings.StartupException;
import io.milena.security.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Corrupts or deletes the credentials of a stopped node that is alone in its cluster. */
class DamagedCertificatesTest {
  @TempDir Path data;
  private NodeCertificates certificates;

  @BeforeEach
  void start() {
    certificates = new NodeCertificates(data);
    var options =
        new StartOptions(
            data,
            Optional.of("127.0.0.1:0"),
            Optional.of("off"),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Map.of("milena.secure", "true"));
    SecuritySetup.prepare(NodeConfig.load(options), "cluster", true);
  }

  @Test
  void aRunningNodeNoticesACaThatWouldPreventItsRestart(@TempDir Path given) throws IOException {
    for (String name : List.of("ca.key", "ca.pem")) {
      Files.copy(certificates.file(name), given.resolve(name));
    }
    String[] arguments =
        "--data %s -o milena.secure=true -o milena.cluster.ca-directory=%s"
            .formatted(data, given)
            .split(" ");
    NodeConfig config = NodeConfig.load(StartOptions.parse(arguments));
    assertThat(SecuritySetup.authorityProblem(config)).isEmpty();

    Files.delete(given.resolve("ca.key"));
    assertThat(SecuritySetup.authorityProblem(config).orElseThrow()).contains("ca.key is missing");

    NodeCertificates other = new NodeCertificates(given.resolve("other"));
    other.createAuthority("other", Instant.now());
    for (String name : List.of("ca.key", "ca.pem")) {
      Files.writeString(given.resolve(name), Files.readString(other.file(name)));
    }
    assertThat(SecuritySetup.authorityProblem(config).orElseThrow()).contains("differs");

    Path listener = certificates.file(SecuredDefaults.LISTENER);
    String valid = Files.readString(listener);
    Files.setLastModifiedTime(Files.writeString(listener, "corrupt"), FileTime.fromMillis(0));
    config.security().renew();
    assertThat(config.security().rejection()).isPresent();
    Files.writeString(listener, valid);
    config.security().renew();
    assertThat(config.security().rejection()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "ca.key, PRIVATE KEY",
    "ca.pem, CERTIFICATE",
    "node.pem, PRIVATE KEY",
    "node.pem, CERTIFICATE",
    "listener.pem, PRIVATE KEY",
    "listener.pem, CERTIFICATE"
  })
  void corruptionThatStillParsesIsDetected(String name, String block) throws IOException {
    corrupt(name, block);

    assertStartFails();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ca.key", "ca.pem", "trusted.pem", "node.pem", "listener.pem"})
  void remedyForATruncatedFileWorks(String name) throws IOException {
    String valid = Files.readString(certificates.file(name));
    Files.writeString(certificates.file(name), valid.substring(0, valid.length() / 2));
    assertStartFails();

    Files.writeString(certificates.file(name), valid);
    Files.delete(certificates.file(SecuredDefaults.NODE));
    Files.delete(certificates.file(SecuredDefaults.LISTENER));
    start();
  }

  @Test
  void lostKeyDoesNotReplaceTheOtherFiles() throws IOException {
    CertificateAuthority backup = certificates.authority();
    String listener = Files.readString(certificates.file(SecuredDefaults.LISTENER));
    Files.delete(certificates.file("ca.key"));
    assertStartFails();

    assertThat(certificates.importAuthority(backup)).isTrue();
    start();
    assertThat(certificates.file(SecuredDefaults.LISTENER)).hasContent(listener);
  }

  @Test
  void corruptKeyIsNotSentToANewNode() throws IOException {
    corrupt("ca.key", "PRIVATE KEY");

    assertThatThrownBy(() -> certificates.admit(null, NodeRevocations.NONE))
        .hasMessageContaining("do not match");
  }

  private void assertStartFails() {
    assertThatThrownBy(this::start)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(SecuredDefaults.REMEDY);
  }

  /** Changes a character near the end of a block, which is part of a key or of a signature. */
  private void corrupt(String name, String block) throws IOException {
    StringBuilder text = new StringBuilder(Files.readString(certificates.file(name)));
    int at = text.indexOf("-----END " + block) - 10;
    at -= text.charAt(at) == '\n' ? 1 : 0;
    text.setCharAt(at, text.charAt(at) == 'A' ? 'B' : 'A');
    Files.writeString(certificates.file(name), text);
  }
}
