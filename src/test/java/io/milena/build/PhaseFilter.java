package io.milena.build;

import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Divides the {@code *Test} classes between {@code mvn test} and {@code mvn verify}, so that every
 * test runs in exactly one of the two phases.
 *
 * <p>A test belongs to the verify phase if its class uses a node or if it is tagged {@code slow}.
 * The system property {@code milena.test.phase} selects the phase. If it is unset or empty, as in
 * an IDE or with {@code -Dtest}, no test is excluded.
 */
public final class PhaseFilter implements PostDiscoveryFilter {

  private static final TestTag SLOW = TestTag.create("slow");

  /** These classes run a node in this JVM and in a child process. */
  private final ClassUsage nodes =
      new ClassUsage("io/milena/node/Node", "io/milena/testing/process/NodeProcess");

  private final String selectedPhase;

  public PhaseFilter() {
    this(System.getProperty("milena.test.phase", ""));
  }

  PhaseFilter(String selectedPhase) {
    if (!selectedPhase.matches("|test|verify")) {
      throw new IllegalArgumentException(
          "milena.test.phase must be 'test' or 'verify', but is '" + selectedPhase + "'");
    }
    this.selectedPhase = selectedPhase;
  }

  @Override
  public FilterResult apply(TestDescriptor test) {
    return FilterResult.includedIf(selectedPhase.isEmpty() || selectedPhase.equals(phaseOf(test)));
  }

  private String phaseOf(TestDescriptor test) {
    return test.getTags().contains(SLOW) || usesNode(test) ? "verify" : "test";
  }

  private boolean usesNode(TestDescriptor test) {
    return (test.getSource().orElse(null) instanceof ClassSource source
            && nodes.isUsedBy(source.getJavaClass()))
        || test.getParent().filter(this::usesNode).isPresent();
  }
}
