package io.milena.build.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.build.ClassUsage;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SeededTestsTest {

  @Test
  @Tag("slow")
  void everyClassThatUsesSeedsHasASeededTest() {
    ClassUsage seeds = new ClassUsage("io/milena/Seeds");
    List<Class<?>> users =
        SeededTests.testClasses().stream()
            .filter(type -> !Set.of(getClass(), OutcomeListenerTest.class).contains(type))
            .filter(seeds::isUsedBy)
            .toList();

    assertThat(users).contains(CanaryTest.class);
    assertThat(users.stream().filter(type -> SeededTests.namesIn(type).findAny().isEmpty()))
        .as("classes that need @Seeded, without which the search omits them")
        .isEmpty();
  }
}
