package io.milena.node.certificates;

import static io.milena.node.settings.SecuredDefaults.AUTHORITY;
import static io.milena.node.settings.SecuredDefaults.LISTENER;
import static io.milena.node.settings.SecuredDefaults.NODE;
import static io.milena.node.settings.SecuredDefaults.TRUSTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.cluster.ClusterInfo;
import io.milena.metadata.config.NodeRevocations;
import io.milena.network.sasl.Credentials;
import io.milena.node.certificates.RotationState.Step;
import io.milena.security.CertificateAuthority;
import io.milena.security.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CaRotationTest {

  private static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");
  private static final Duration VALIDITY = Duration.ofDays(3_650);
  private static final Set<String> HOSTS = Set.of("localhost");
  private static final CertificateAuthority OLD = CertificateAuthority.create("old", NOW, VALIDITY);
  private static final CertificateAuthority NEW = CertificateAuthority.create("new", NOW, VALIDITY);
  private static final CertificateAuthority OTHER =
      CertificateAuthority.create("other", NOW, VALIDITY);

  @TempDir Path data;

  private NodeCertificates certificates;
  private CaRotation rotation;

  @BeforeEach
  void createNode() throws IOException {
    certificates = new NodeCertificates(data);
    certificates.importAuthority(OLD);
    certificates.renew(HOSTS, false, NOW);
    rotation = new CaRotation(certificates);
  }

  private void complete(Step... steps) throws IOException {
    for (Step step : steps) {
      rotation.take(step, NEW, true);
      certificates.renew(HOSTS, false, NOW);
      rotation.record(Map.of(1, at(step), 2, at(step)));
    }
  }

  private String at(Step step) {
    return new RotationState(step, rotation.state().orElseThrow().authorityId()).text();
  }

  private void assertRejected(Step step, CertificateAuthority next, String reason) {
    Optional<RotationState> before = rotation.state();
    assertThatThrownBy(() -> rotation.take(step, next, true)).hasMessageContaining(reason);
    assertThat(rotation.state()).isEqualTo(before);
  }

  @Test
  void rejectsStepsOutOfOrderOrWithTheWrongCa() throws IOException {
    assertRejected(Step.TRUST, OLD, "already uses the CA");
    assertRejected(
        Step.TRUST, new CertificateAuthority(OLD.certificate(), NEW.key()), "do not match");
    assertRejected(Step.SWITCH, NEW, "must begin with step 'trust'");
    complete(Step.TRUST);
    assertRejected(Step.RETIRE, NEW, "continue with 'switch'");
    assertRejected(Step.SWITCH, OTHER, "the CA with which the rotation began");
    complete(Step.SWITCH);
    assertRejected(Step.TRUST, NEW, "continue with 'retire'");
    assertRejected(Step.FINISH, NEW, "continue with 'retire'");
  }

  @Test
  void eachStepWaitsForAllRegisteredNodes() throws IOException {
    complete(Step.TRUST);
    rotation.record(Map.of(1, at(Step.TRUST), 2, "", 3, "trust another", 4, at(Step.SWITCH)));
    assertRejected(Step.SWITCH, NEW, "nodes [2, 3]");

    complete(Step.TRUST);
    rotation.take(Step.SWITCH, NEW, true);
    assertRejected(Step.RETIRE, NEW, "has not registered with step 'switch'");
    rotation.record(Map.of(1, at(Step.SWITCH), 2, at(Step.TRUST)));
    assertRejected(Step.RETIRE, NEW, "nodes [2]");

    complete(Step.SWITCH, Step.RETIRE);
    rotation.record(Map.of(1, at(Step.RETIRE), 2, at(Step.SWITCH), 3, ""));
    assertRejected(Step.FINISH, NEW, "nodes [2]");
  }

  @Test
  void canBeCancelledUntilAnyNodeHasSwitched() throws IOException {
    complete(Step.TRUST);
    assertThat(rotation.cancel()).isTrue();
    assertThat(rotation.state()).isEmpty();
    assertThat(certificates.certificates(AUTHORITY)).containsExactly(OLD.certificate());
    assertThat(certificates.certificates(TRUSTED)).containsExactly(OLD.certificate());

    complete(Step.TRUST);
    rotation.record(Map.of(1, at(Step.TRUST), 2, at(Step.SWITCH)));
    assertThatThrownBy(rotation::cancel).hasMessageContaining("set it to 'trust'");
    complete(Step.SWITCH);
    assertThatThrownBy(rotation::cancel).hasMessageContaining("set it to 'switch'");
  }

  @Test
  void resumesASwitchThatCrashedBeforeItWroteTheKey() throws IOException {
    complete(Step.TRUST);
    Files.writeString(certificates.file("rotation"), at(Step.SWITCH));
    Files.writeString(
        certificates.file(AUTHORITY), Pem.of(List.of(NEW.certificate(), OLD.certificate())));

    complete(Step.SWITCH);

    assertThat(Pem.of(certificates.authority().key())).isEqualTo(Pem.of(NEW.key()));
    assertThat(certificates.certificates(AUTHORITY))
        .containsExactly(NEW.certificate(), OLD.certificate());
    assertThat(certificates.certificates(NODE)).endsWith(NEW.certificate());
    assertThat(certificates.certificates(LISTENER)).endsWith(NEW.certificate());
  }

  @Test
  void keepsTheOperatorsCertificateAndRetiresARenewedCa() throws IOException {
    CertificateAuthority.Identity own = OTHER.issue("broker", HOSTS, NOW, VALIDITY);
    certificates.trust(List.of(OTHER.certificate()));
    certificates.installListenerCertificate(Pem.of(own.key()), Pem.of(own.chain()));
    complete(Step.TRUST);
    assertThat(certificates.renew(HOSTS, false, NOW.plus(VALIDITY))).contains(AUTHORITY);
    assertThat(certificates.certificates(AUTHORITY)).endsWith(NEW.certificate());
    certificates.trust(List.of(OLD.certificate()));

    complete(Step.SWITCH, Step.RETIRE);

    assertThat(certificates.certificates(LISTENER)).isEqualTo(own.chain());
    assertThat(certificates.certificates(TRUSTED))
        .containsExactly(OTHER.certificate(), NEW.certificate());
  }

  @Test
  void joiningNodeReceivesOnlyTheCaInUse() throws IOException {
    NodeCertificates joined = new NodeCertificates(data.resolve("joined"));
    for (Step step : List.of(Step.TRUST, Step.SWITCH)) {
      complete(step);
      joined.join(
          certificates.admit(
              new ClusterInfo(Uuid.ONE_UUID, 1, List.of(), ""), NodeRevocations.NONE));

      CertificateAuthority inUse = step == Step.TRUST ? OLD : NEW;
      assertThat(Pem.of(joined.authority().key())).isEqualTo(Pem.of(inUse.key()));
      assertThat(joined.certificates(AUTHORITY)).containsExactly(inUse.certificate());
      assertThat(joined.certificates(TRUSTED)).containsExactly(inUse.certificate());
    }
  }

  @Test
  void resettingTheLoginKeepsOtherClientSettings() throws IOException {
    Path file = data.resolve("client.properties");
    Files.writeString(file, "sasl.jaas.config = Module \\\n  password=\"mine\";\nclient.id=a\n");

    ClientProperties.resetLogin(data);

    assertThat(ClientAccess.read(file).settings())
        .containsOnlyKeys("sasl.jaas.config", "client.id");
    assertThat(ClientAccess.read(file).password()).isEqualTo(ClientProperties.password(data));
  }

  @Test
  void startingNodeAcceptsNoCredentialsFromOutdatedMetadata() {
    Credentials outdated =
        new Credentials() {
          @Override
          public ScramCredential credential(String mechanism, String user) {
            return new ScramCredential(new byte[1], new byte[1], new byte[1], 4096);
          }

          @Override
          public Token token(String id) {
            return new Token("admin", "revoked", Long.MAX_VALUE);
          }
        };

    Credentials starting = new SecuredCredentials(outdated, () -> false, Optional.empty());

    assertThat(starting.credential("SCRAM-SHA-512", "admin")).isNull();
    assertThat(starting.token("id")).isNull();
  }
}
