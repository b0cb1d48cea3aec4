package io.milena.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.transaction.TransactionSimulation.Bug;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@link TransactionSimulation}, in which several producers compete for one transactional ID
 * in virtual time. {@link Seeds} describes how to run more seeds and how to replay one.
 */
class TransactionSimulationTest {

  private static final List<Long> SEEDS = Seeds.range(150);

  @Test
  @Tag("slow")
  @Seeded
  void everyTransactionIsAtomic() {
    int committed = 0;
    int aborted = 0;
    for (long seed : SEEDS) {
      TransactionSimulation simulation = new TransactionSimulation(seed, Bug.NONE);
      assertThatCode(simulation::run).as("seed %d", seed).doesNotThrowAnyException();
      committed += simulation.committed();
      aborted += simulation.aborted();
    }
    if (!Seeds.isReplay()) {
      assertThat(committed).as("commits").isGreaterThan(SEEDS.size());
      assertThat(aborted).as("aborts").isGreaterThan(SEEDS.size() / 2);
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void plantedBugIsCaught(Bug bug) {
    int caught = 0;
    for (long seed = 0; seed < 200 && caught == 0; seed++) {
      try {
        new TransactionSimulation(seed, bug).run();
      } catch (AssertionError expected) {
        caught++;
      }
    }
    assertThat(caught).isPositive();
  }
}
