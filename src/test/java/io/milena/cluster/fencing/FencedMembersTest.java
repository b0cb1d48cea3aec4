package io.milena.cluster.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cluster.MemberIdentity;
import io.milena.cluster.SharedMetadata;
import io.milena.cluster.fencing.FencedMembers.Seen;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FencedMembersTest {

  private static final MemberIdentity SELF = new MemberIdentity(1, new Uuid(1, 1));
  private static final MemberIdentity OTHER = new MemberIdentity(2, new Uuid(2, 1));

  private static final long DELAY_NANOS = 20;

  private final SharedMetadata metadata = new SharedMetadata();
  private final FencedMembers rules = new FencedMembers(SELF, DELAY_NANOS);
  private long nowNanos;

  @BeforeEach
  void subscribe() {
    metadata.subscribe(
        (delta, image) -> delta.nodes().forEach(id -> rules.note(image.nodes().get(id), nowNanos)));
  }

  private Set<MemberIdentity> check(boolean otherIsReachable) {
    return rules.toDown(
        metadata::image,
        List.of(new Seen(SELF, true), new Seen(OTHER, otherIsReachable)),
        nowNanos);
  }

  @Test
  void memberIsDownedOnlyAfterItHasBeenFencedWithoutInterruption() {
    metadata.start(OTHER);
    metadata.fence(2);
    nowNanos += DELAY_NANOS - 1;
    assertThat(check(false)).isEmpty();
    metadata.unfence(2);
    metadata.fence(2);
    nowNanos += DELAY_NANOS - 1;
    assertThat(check(false)).isEmpty();
    nowNanos++;
    assertThat(check(true)).containsExactly(OTHER);
  }

  @Test
  void memberWhoseProcessHasExitedIsDownedWhenItIsFenced() {
    metadata.start(OTHER);
    rules.noteExit(metadata.nodeEpoch(2));
    assertThat(check(true)).isEmpty();
    metadata.fence(2);
    assertThat(check(true)).containsExactly(OTHER);
    metadata.unfence(2);
    metadata.fence(2);
    assertThat(check(true)).as("the report was wrong").isEmpty();
  }

  @Test
  void liveMemberIsNotDownedEvenIfUnreachable() {
    metadata.start(OTHER);
    assertThat(check(false)).isEmpty();
  }

  @Test
  void startingMemberIsNotDownedWhileReachable() {
    assertThat(check(true)).isEmpty();
    metadata.register(OTHER);
    nowNanos += DELAY_NANOS;
    assertThat(check(true)).isEmpty();
    assertThat(check(false)).containsExactly(OTHER);
  }

  @Test
  void previousIncarnationIsDownedAfterNodeRegistersAgain() {
    metadata.start(OTHER);
    assertThat(check(true)).isEmpty();
    metadata.register(new MemberIdentity(2, new Uuid(2, 2)));
    assertThat(check(true)).containsExactly(OTHER);
  }

  @Test
  void newIncarnationOfFencedNodeIsNotDowned() {
    metadata.start(OTHER);
    check(true);
    metadata.fence(2);
    MemberIdentity again = new MemberIdentity(2, new Uuid(2, 2));
    assertThat(rules.toDown(metadata::image, List.of(new Seen(again, true)), 0)).isEmpty();
    metadata.start(again);
    assertThat(rules.toDown(metadata::image, List.of(new Seen(again, false)), 0)).isEmpty();
  }

  @Test
  void nodeNeverDownsItself() {
    metadata.start(SELF);
    check(true);
    metadata.fence(1);
    nowNanos += DELAY_NANOS;
    assertThat(check(true)).doesNotContain(SELF);
  }

  @Test
  void rolesIdentifyNodeAndIncarnation() {
    assertThat(MemberIdentity.of(Set.copyOf(OTHER.roles()))).contains(OTHER);
    assertThat(MemberIdentity.of(Set.of("dc-default", "node-3"))).isEmpty();
    assertThat(MemberIdentity.of(Set.of("node-x", "incarnation-" + Uuid.ZERO_UUID))).isEmpty();
  }
}
