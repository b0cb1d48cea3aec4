package io.milena.common.budget;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapBudgetTest {

  private static final long ALL = TestMemory.ofNode().plan().stateReserveBytes();

  private boolean isScarce = true;
  private final NodeMemory memory = TestMemory.ofNode();
  private final HeapBudget budget = new HeapBudget("groups", memory, () -> isScarce);

  @Test
  void stopsOnlyTheTenantThatGrows() {
    assertThat(budget.tryAdd("large", "eve", ALL)).isTrue();
    assertThat(budget.tryAdd("large", "eve", 1)).isFalse();
    assertThat(budget.tryAdd("large", "eve", 0)).isTrue();
    assertThat(budget.tryAdd("small", "ana", ALL / 8)).isTrue();
  }

  @Test
  void refundsWhatAnOwnerWasChargedAndNoMore() {
    budget.add("first", "eve", 100);
    budget.add("second", "eve", ALL - 100);
    budget.release("first", 60);
    assertThat(budget.tryAdd("third", "eve", 61)).isFalse();
    budget.release("first", 1_000);
    assertThat(budget.tryAdd("third", "eve", 101)).isFalse();
    assertThat(budget.tryAdd("third", "eve", 100)).isTrue();
  }

  @Test
  void rejectsEveryTenantOnceTheStateCouldNotBeLoadedAgain() {
    MemoryPlan plan = memory.plan();
    memory.openState("groups").set(plan.admittedStateBytes() + plan.stateReservesBytes() - 100);
    assertThat(budget.tryAdd("small", "ana", 101)).isFalse();
    assertThat(budget.tryAdd("small", "ana", 100)).isTrue();
  }

  @Test
  void dropsChargesWhenMemoryIsNoLongerScarce() {
    budget.add("large", "eve", ALL);
    isScarce = false;
    assertThat(budget.tryAdd("large", "eve", 10 * ALL)).isTrue();
    isScarce = true;
    assertThat(budget.tryAdd("large", "eve", ALL)).isTrue();
  }
}
