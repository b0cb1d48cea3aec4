package io.milena.build.search;

import io.milena.InvariantViolation;
import io.milena.Seeded;
import io.milena.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Classifies one run of the search. If the system property {@code milena.search.result} names a
 * file, it writes the outcome, the number of seeds and the failing seed there, on one line.
 */
public final class OutcomeListener implements TestExecutionListener {

  /** The outcomes, from the least to the most important. A run has its most important one. */
  enum Outcome {
    SKIPPED,
    PASSED,
    MINOR,
    BLOCKING
  }

  private Outcome outcome = Outcome.SKIPPED;
  private String failingSeed = "-";

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Outcome next =
        switch (result.getStatus()) {
          case SUCCESSFUL -> test.isTest() ? Outcome.PASSED : Outcome.SKIPPED;
          case ABORTED -> Outcome.SKIPPED;
          case FAILED -> classify(result.getThrowable().orElse(null), blocksRelease(test));
        };
    if (next.compareTo(outcome) > 0) {
      outcome = next;
      failingSeed = next == Outcome.PASSED ? "-" : Long.toString(Seeds.latest());
    }
  }

  /** A failure is minor only if it is an ordinary assertion, whatever wraps it. */
  static Outcome classify(Throwable failure, boolean blocksRelease) {
    boolean isMinor =
        !blocksRelease
            && failure != null
            && Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .allMatch(each ->
                    each instanceof AssertionError && !(each instanceof InvariantViolation));
    return isMinor ? Outcome.MINOR : Outcome.BLOCKING;
  }

  private static boolean blocksRelease(TestIdentifier test) {
    if (!(test.getSource().orElse(null) instanceof MethodSource source)) {
      return true;
    }
    return Stream.of(source.getJavaMethod(), source.getJavaClass())
        .map(element -> element.getAnnotation(Seeded.class))
        .filter(Objects::nonNull)
        .findFirst()
        .map(Seeded::blocksRelease)
        .orElse(true);
  }

  /** Returns the line for the file. */
  synchronized String result() {
    return "%s %d %s%n"
        .formatted(outcome.name().toLowerCase(Locale.ROOT), Seeds.usedCount(), failingSeed);
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    String file = System.getProperty("milena.search.result");
    try {
      if (file != null) {
        Files.writeString(Path.of(file), result());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
