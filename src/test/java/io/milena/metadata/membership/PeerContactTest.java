package io.milena.metadata.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.image.TestReplicaSets;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Node 0 of five has lost the metadata quorum, and leads a set with nodes 1 and 2. */
class PeerContactTest {

  private final MetadataImage image = MetadataFixture.withNodes(5).image();

  private static PeerContact reaching(Integer... nodes) {
    return new PeerContact(Set.of(nodes), false);
  }

  private static ReplicaSetImage.Builder withIsr(Integer... isr) {
    return TestReplicaSets.of(0, List.of(0, 1, 2), 0, 1, List.of(isr));
  }

  @Test
  void leaderContinuesOnlyWhileItReachesEveryPossibleSuccessor() {
    assertThat(reaching(1, 2).mayHaveNewLeader(image, 0, withIsr(0, 1, 2).build())).isFalse();
    assertThat(reaching(1, 3, 4).mayHaveNewLeader(image, 0, withIsr(0, 1, 2).build())).isTrue();
    assertThat(reaching(1).mayHaveNewLeader(image, 0, withIsr(0, 1).build())).isFalse();
    ReplicaSetImage withElr = withIsr(0).state(2, ReplicaState.ELIGIBLE).build();
    assertThat(reaching(1, 3, 4).mayHaveNewLeader(image, 0, withElr)).isTrue();
  }

  @Test
  void oneReportOfAFencingOutweighsAllConfirmations() {
    PeerContact contact = new PeerContact(Set.of(1, 2, 3), true);

    assertThat(contact.isIsolated(image, 0)).isTrue();
    assertThat(contact.mayHaveNewLeader(image, 0, withIsr(0, 1, 2).build())).isTrue();
  }

  @Test
  void lastInSyncReplicaContinuesOnlyWithAMajorityOfTheBrokers() {
    assertThat(reaching(3, 4).mayHaveNewLeader(image, 0, withIsr(0).build())).isFalse();
    assertThat(reaching(3).mayHaveNewLeader(image, 0, withIsr(0).build())).isTrue();
  }

  @Test
  void soleReplicaIsNeverReplaced() {
    ReplicaSetImage alone = TestReplicaSets.of(0, List.of(0), 0, 1, List.of(0)).build();

    assertThat(PeerContact.NONE.mayHaveNewLeader(image, 0, alone)).isFalse();
  }
}
