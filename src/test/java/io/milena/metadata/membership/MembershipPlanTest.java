package io.milena.metadata.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.MembershipChange.AddLearner;
import io.milena.metadata.raft.MembershipChange.AddVoter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MembershipPlanTest {

  private static final int TARGET = 3;

  private static Optional<MembershipChange> next(
      MetadataImage image, Membership now, Integer... caughtUp) {
    return MembershipPlan.next(image, now, 0, Set.of(caughtUp), TARGET);
  }

  private static Membership of(Set<Integer> voters, Integer... learners) {
    return new Membership(voters, Set.of(learners));
  }

  @Test
  void addsRegisteredNodesOneAtATime() {
    MetadataImage image = MetadataFixture.withNodes(3).image();
    assertThat(next(image, of(Set.of(0)))).contains(new AddLearner(1));
    assertThat(next(image, of(Set.of(0), 1))).contains(new AddLearner(2));
  }

  @Test
  void addsSecondVoterOnlyIfThirdIsAvailable() {
    MetadataImage two = MetadataFixture.withNodes(2).image();
    assertThat(next(two, of(Set.of(0), 1), 0, 1)).isEmpty();
    MetadataImage three = MetadataFixture.withNodes(3).image();
    assertThat(next(three, of(Set.of(0), 1, 2), 0, 1)).isEmpty();
    assertThat(next(three, of(Set.of(0), 1, 2), 0, 1, 2)).contains(new AddVoter(1));
    assertThat(next(three, of(Set.of(0, 1), 2), 0, 1, 2)).contains(new AddVoter(2));
    assertThat(next(three, of(Set.of(0, 1, 2)), 0, 1, 2)).isEmpty();
  }

  @Test
  void fencedLearnersDoNotVote() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.submit(new MetadataCommand.FenceNode(2, group.image().nodes().get(2).nodeEpoch()));
    assertThat(next(group.image(), of(Set.of(0), 1, 2), 0, 1, 2)).isEmpty();
  }

  @Test
  void othersStayLearnersOnceTheTargetIsReached() {
    MetadataImage image = MetadataFixture.withNodes(5).image();
    List<MembershipChange> changes = new ArrayList<>();
    Membership now = of(Set.of(0));
    for (Optional<MembershipChange> change;
        (change = next(image, now, 0, 1, 2, 3, 4)).isPresent(); ) {
      now = now.with(change.get());
      changes.add(change.get());
    }
    assertThat(now).isEqualTo(of(Set.of(0, 1, 2), 3, 4));
    assertThat(changes).hasSize(6);
  }

  @ParameterizedTest
  @CsvSource({
    "aabbcc, 3, abc",
    "aaabbbccc, 3, abc",
    "abac, 3, abc",
    "aaaaabbcc, 5, aabbc",
    "aaabb, 3, aab"
  })
  void spreadsVotersOverRacksInWhateverOrderTheNodesJoin(
      String racks, int target, String expected) {
    MetadataFixture group = MetadataFixture.withNodes(0);
    Membership now = of(Set.of(0));
    for (int node = 0; node < racks.length(); node++) {
      group.start(node, Optional.of(racks.substring(node, node + 1)));
      for (int step = 0; step < 5; step++) {
        now =
            MembershipPlan.next(group.image(), now, 0, now.members(), target)
                .map(now::with)
                .orElse(now);
      }
    }
    assertThat(MembershipPlan.next(group.image(), now, 0, now.members(), target)).isEmpty();
    assertThat(now.voters().stream().map(node -> racks.substring(node, node + 1)))
        .containsExactlyInAnyOrder(expected.split(""));
  }

  @Test
  void movesAVoteToAnotherRackOnlyWhileAllAreHealthy() {
    MetadataFixture group = MetadataFixture.withNodes(0);
    for (int node = 0; node < 4; node++) {
      group.start(node, Optional.of("aabc".substring(node, node + 1)));
    }
    Membership now = of(Set.of(0, 1, 2), 3);
    assertThat(next(group.image(), now, 1, 2, 3)).contains(new AddLearner(1));
    assertThat(next(group.image(), now, 1, 2)).isEmpty();
    assertThat(next(group.image(), now, 1, 3)).isEmpty();
    assertThat(errorOf(requested(group.image(), of(Set.of(0, 1, 2, 3)), 3, false)))
        .isEqualTo(Errors.INVALID_REQUEST);
    group.fence(2);
    assertThat(next(group.image(), now, 1, 2, 3)).isEmpty();
  }

  @Test
  void removesUnregisteredMemberButNeverLeader() {
    MetadataImage image = MetadataFixture.withNodes(2).image();
    assertThat(next(image, of(Set.of(0, 7), 1))).contains(new MembershipChange.Remove(7));
    assertThat(next(MetadataImage.EMPTY, of(Set.of(0)))).isEmpty();
  }

  private static MembershipPlan.VoterChangeResult requested(
      MetadataImage image, Membership now, int node, boolean votes) {
    return MembershipPlan.validateVoterChange(
        image, now, new MetadataCommand.ChangeVoter(node, Uuid.ZERO_UUID, votes), TARGET);
  }

  private static Errors errorOf(MembershipPlan.VoterChangeResult requested) {
    return switch (requested) {
      case MembershipPlan.VoterChangeResult.Accepted _ -> Errors.NONE;
      case MembershipPlan.VoterChangeResult.Rejected(MetadataReply.Done reply) -> reply.error();
    };
  }

  /** KIP-853. */
  @Test
  void voterIsAddedAndRemovedOnRequest() {
    MetadataImage image = MetadataFixture.withNodes(4).image();
    Membership now = of(Set.of(0, 1, 2), 3);
    assertThat(requested(image, now, 3, true))
        .isEqualTo(new MembershipPlan.VoterChangeResult.Accepted(new AddVoter(3)));
    assertThat(errorOf(requested(image, now, 2, true))).isEqualTo(Errors.DUPLICATE_VOTER);
    assertThat(errorOf(requested(image, now, 3, false))).isEqualTo(Errors.VOTER_NOT_FOUND);
    assertThat(errorOf(requested(image, of(Set.of(0), 1), 0, false)))
        .isEqualTo(Errors.INVALID_REQUEST);
    assertThat(requested(image, of(Set.of(0, 1, 2, 3)), 0, false))
        .isEqualTo(new MembershipPlan.VoterChangeResult.Accepted(new AddLearner(0)));
  }

  @Test
  void voterThatWouldBePromotedAgainIsRemovedOnlyIfStopped() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    Membership now = of(Set.of(0, 1, 2));
    assertThat(errorOf(requested(group.image(), now, 2, false))).isEqualTo(Errors.INVALID_REQUEST);
    group.fence(2);
    assertThat(requested(group.image(), now, 2, false))
        .isEqualTo(new MembershipPlan.VoterChangeResult.Accepted(new AddLearner(2)));
  }
}
