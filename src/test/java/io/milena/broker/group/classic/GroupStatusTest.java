package io.milena.broker.group.classic;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupStatus;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the status that a group publishes. */
class GroupStatusTest {

  private final GroupHarness it = GroupHarness.create();

  private GroupStatus status() {
    return it.group.listingEntry().orElseThrow();
  }

  @Test
  void rebalanceStatusReportsReasonAndAwaitedMembers() {
    String first = it.newMember();
    it.advance(0);
    it.sync(first, 1, Map.of());
    assertThat(status().members()).noneMatch(GroupStatus.MemberStatus::isAwaited);
    String second = it.newMember();
    assertThat(status().members())
        .filteredOn(GroupStatus.MemberStatus::isAwaited)
        .extracting(GroupStatus.MemberStatus::memberId)
        .containsExactly(first);
    it.join(first);
    it.sync(first, 2, Map.of(first, new byte[] {1, 2, 3}));
    it.sync(second, 2, Map.of());
    assertThat(status().readers()).as("the assignment is not valid").isEmpty();
    it.advance(GroupHarness.SESSION_MS);
    assertThat(status().rebalances())
        .extracting(GroupStatus.Cause::what)
        .containsExactly(
            "client at 127.0.0.1 sent no heartbeat within session.timeout.ms",
            "client at 127.0.0.1 joined",
            "client at 127.0.0.1 joined");
  }

  @Test
  void commitPublishesNewStatusWithoutMutatingOldOneAndHeartbeatDoesNot() {
    String member = it.newMember();
    it.advance(0);
    it.sync(member, 1, Map.of());
    it.commit(member, 1, 42);
    GroupStatus before = status();
    Object version = it.group.listedState();
    it.heartbeat(member, 1);
    assertThat(it.group.listedState()).isEqualTo(version);
    it.commit(member, 1, 43);
    assertThat(it.group.listedState()).isNotEqualTo(version);
    assertThat(List.of(before, status()))
        .extracting(each -> each.offsets().get("topic").get(0).offset())
        .containsExactly(42L, 43L);
  }
}
