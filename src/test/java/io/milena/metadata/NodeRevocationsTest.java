package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.NodeRevocations;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.security.DelegationToken;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class NodeRevocationsTest {

  private static final NodeRevocations FIRST =
      NodeRevocations.NONE.after("ca", "salt-1", Map.of(1, "one", 2, "two"));
  private static final NodeRevocations SECOND = FIRST.after("ca", "salt-2", Map.of(1, "one"));

  @Test
  void admitsListedKeysAndProofsOfTheNewestSalt() {
    assertThat(NodeRevocations.NONE.admits("any", List.of())).isTrue();
    assertThat(SECOND.admits("one", List.of())).isTrue();
    assertThat(SECOND.admits("new", SECOND.proofs("new"))).isTrue();

    assertThat(SECOND.admits("two", FIRST.proofs("two"))).as("the removed node").isFalse();
    assertThat(SECOND.admits("forged", FIRST.proofs("forged"))).as("its new key").isFalse();
    assertThat(SECOND.admits("forged", SECOND.proofs("new"))).as("a copied proof").isFalse();
  }

  @Test
  void aNodeThatMissedRemovalsAdmitsANodeThatItDoesNotKnow() {
    assertThat(FIRST.admits("new", SECOND.proofs("new"))).isTrue();
  }

  @Test
  void eachRemovalChangesTheSecretsOfItsCaOnly() {
    assertThat(SECOND.versions("ca", "secret"))
        .doesNotHaveDuplicates()
        .hasSize(3)
        .endsWith(FIRST.versions("ca", "secret").getFirst(), "secret");
    assertThat(SECOND.hasLeaked("ca")).isTrue();
    assertThat(SECOND.versions("rotated", "secret")).containsExactly("secret");
    assertThat(SECOND.hasLeaked("rotated")).isFalse();
  }

  @Test
  void theStateIsBounded() {
    NodeRevocations state = SECOND;
    for (int removal = 3; removal <= 100; removal++) {
      state = state.after("ca", "salt-" + removal, Map.of(removal, "key" + removal));
    }
    assertThat(state.count()).isEqualTo(100);
    assertThat(state.entries()).hasSize(17);
  }

  @Test
  void parsesOnlyItsOwnText() {
    assertThat(NodeRevocations.parse(SECOND.text())).contains(SECOND);
    assertThat(NodeRevocations.parse("")).contains(NodeRevocations.NONE);
    assertThat(NodeRevocations.parse("key.one=1\n")).isEmpty();
    assertThat(NodeRevocations.parse("removal.1=truncated")).isEmpty();
  }

  @Test
  void unregisteringRevokesANodeThatStoresTheCa() {
    NodeRevocations state = afterRemoval(MetadataFixture.withNodes(1), true);

    assertThat(state.hasLeaked("ca")).isTrue();
    assertThat(state.admits("remains", List.of())).isTrue();
    assertThat(state.admits("removed", List.of())).isFalse();
  }

  @Test
  void nothingIsRevokedWithoutAStoredCaOrWhileANodeMayRunThePreviousRelease() {
    assertThat(afterRemoval(MetadataFixture.withNodes(1), false)).isEqualTo(NodeRevocations.NONE);
    assertThat(afterRemoval(MetadataFixture.withNodes(1).atFormatLevel(10), true))
        .isEqualTo(NodeRevocations.NONE);
  }

  @Test
  void aRevocationDeletesTokensButKeepsSignOuts() {
    MetadataFixture cluster = MetadataFixture.withNodes(1);
    for (String type : List.of("User", "Node", DelegationToken.SIGN_OUT_OWNER_TYPE)) {
      KafkaPrincipal owner = new KafkaPrincipal(type, "ana");
      cluster.submit(
          new MetadataCommand.CreateDelegationToken(
              new DelegationToken(type, owner, owner, List.of(), 0, 1_000, 1_000)));
    }
    assertThat(cluster.image().security().delegationTokens()).hasSize(3);

    afterRemoval(cluster, true);

    assertThat(cluster.image().security().delegationTokens())
        .containsOnlyKeys(DelegationToken.SIGN_OUT_OWNER_TYPE);
  }

  private static NodeRevocations afterRemoval(MetadataFixture cluster, boolean storesCa) {
    cluster.startWith(1, Map.of(RegisteredSettings.NODE_KEY, "remains"));
    cluster.startWith(
        2,
        Map.of(
            RegisteredSettings.NODE_KEY,
            "removed",
            RegisteredSettings.STORED_CA,
            storesCa ? "ca" : ""));
    cluster.fence(2);
    cluster.submit(new MetadataCommand.UnregisterNode(2, false));
    assertThat(cluster.image().members()).doesNotContainKey(2);
    return NodeRevocations.of(cluster.image());
  }
}
