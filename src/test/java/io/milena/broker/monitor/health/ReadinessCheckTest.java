package io.milena.broker.monitor.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadinessCheckTest {

  private final MetadataFixture group = MetadataFixture.withNodes(3);
  private final ReadinessCheck check = new ReadinessCheck(2);

  @BeforeEach
  void becomeReady() {
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1, 2))));
    assertThat(problem(0)).isEmpty();
  }

  private String problem(long fencings) {
    return check.problem(fencings, group.image(), false).orElse("");
  }

  @Test
  void isolatedNodeIsNotReady() {
    assertThat(check.problem(0, group.image(), true).orElseThrow()).startsWith("isolated");
    assertThat(problem(0)).isEmpty();
  }

  @Test
  void fencedNodeIsNotReadyUntilItIsInSyncAgain() {
    group.fence(2);
    assertThat(problem(1)).startsWith("fenced");
    group.unfence(2);
    assertThat(problem(1)).startsWith("catching up");
    group.catchUp(group.setOf("t", 0), 2);
    assertThat(problem(1)).isEmpty();
  }

  @Test
  void fencingBetweenTwoChecksIsNoticed() {
    group.fence(2);
    group.unfence(2);
    assertThat(problem(1)).startsWith("catching up");
  }

  @Test
  void leavingAnIsrWithoutBeingFencedKeepsTheNodeReady() {
    group.submit(new MetadataCommand.LeaveInSync(2, group.image().nodes().get(2).nodeEpoch()));
    assertThat(group.setOf("t", 0).isr()).doesNotContain(2);
    assertThat(problem(0)).isEmpty();
  }
}
