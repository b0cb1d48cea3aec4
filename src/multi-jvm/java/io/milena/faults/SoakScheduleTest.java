package io.milena.faults;

import static io.milena.faults.SoakSchedule.NODES_MAX;
import static io.milena.faults.SoakSchedule.NODES_MIN;
import static io.milena.faults.SoakSchedule.STEPS_MIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

@Seeded(blocksRelease = false)
class SoakScheduleTest {

  private static final int LONG = 100;

  @Test
  void dependsOnlyOnTheSeed() {
    long seed = Seeds.single();
    assertThat(SoakSchedule.of(seed, LONG))
        .as("seed %d", seed)
        .startsWith(SoakSchedule.of(seed, STEPS_MIN).toArray(SoakStep[]::new))
        .isNotEqualTo(SoakSchedule.of(seed + 1, LONG));
  }

  @Test
  void theShortestScheduleHasEveryKindOfStep() {
    for (long seed : Seeds.range(100)) {
      List<SoakStep> steps = SoakSchedule.of(seed, STEPS_MIN);
      assertThat(steps)
          .<Class<?>>map(SoakStep::getClass)
          .as("seed %d", seed)
          .contains(SoakStep.class.getPermittedSubclasses());
      assertThat(steps.toString())
          .as("seed %d", seed)
          .contains("CONTROLLER", "SOURCE", "TARGET", "ONE_REPLICA", "ALL_REPLICAS");
    }
  }

  @Test
  void affectsOnlyMembersAndKeepsEnoughOfThem() {
    for (long seed : Seeds.range(100)) {
      Set<Integer> members = new HashSet<>(Set.of(1, 2, 3));
      Set<Integer> notUpgraded = new HashSet<>(members);
      for (SoakStep step : SoakSchedule.of(seed, LONG)) {
        boolean isPossible =
            switch (step) {
              case SoakStep.Upgrade upgrade -> notUpgraded.remove(upgrade.node());
              case SoakStep.RaiseFormatLevel _, SoakStep.Corrupt _ -> notUpgraded.isEmpty();
              case SoakStep.Restart restart -> members.contains(restart.node());
              case SoakStep.Maintain maintain -> members.contains(maintain.node());
              case SoakStep.Add add -> members.add(add.node());
              case SoakStep.DecommissionLive live -> members.remove(live.node());
              case SoakStep.DecommissionDead dead -> members.remove(dead.node());
            };
        assertThat(isPossible).as("%s with seed %d", step, seed).isTrue();
        assertThat(members).as("seed %d", seed).hasSizeBetween(NODES_MIN, NODES_MAX);
      }
    }
  }
}
