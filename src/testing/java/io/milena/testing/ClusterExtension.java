package io.milena.testing;

import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ModifierSupport;
import org.junit.platform.commons.support.ReflectionSupport;
import org.opentest4j.TestAbortedException;

/** The {@link MilenaCluster} that is created if JUnit is on the class path. */
final class ClusterExtension extends MilenaCluster
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        InvocationInterceptor,
        TestInstancePreDestroyCallback {

  private static final int LOG_TAIL_LINES = 100;

  /** The number of running tests, and of running classes, that use the cluster. */
  private int tests;

  private int classes;

  private ClusterExtension(int size) {
    super(size);
  }

  /** The return type keeps the JVM from loading this class when it verifies the caller. */
  static MilenaCluster create(int size) {
    return new ClusterExtension(size);
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    start();
    classes++;
    atEndOf(
        isInheritedBy(context.getRequiredTestClass()) ? context.getRoot() : context,
        () -> classes--);
  }

  /** Another subclass may reuse clients that are connected to this cluster. */
  private boolean isInheritedBy(Class<?> testClass) {
    return ReflectionSupport.findFields(
            testClass,
            field ->
                ModifierSupport.isStatic(field)
                    && field.getType() == MilenaCluster.class
                    && field.getDeclaringClass() != testClass,
            HierarchyTraversalMode.TOP_DOWN)
        .stream()
        .anyMatch(field ->
            ReflectionSupport.tryToReadFieldValue(field, null).toOptional().orElse(null) == this);
  }

  /** The failure of a dynamic test does not reach {@link #afterEach}. */
  @Override
  public void interceptDynamicTest(
      Invocation<Void> test, DynamicTestInvocationContext ignored, ExtensionContext context)
      throws Throwable {
    try {
      test.proceed();
    } catch (Throwable failure) {
      printLogs(context, failure);
      throw failure;
    }
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    start();
    tests++;
    atEndOf(context, () -> tests--);
    if (tests == 1) { // Otherwise, a concurrent test may have stopped a node on purpose.
      ifRunning().ifPresent(RunningCluster::recoverAll);
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    printLogsIfFailed(context);
  }

  /** JUnit instantiates the class for a disabled test too, which may start the cluster. */
  @Override
  public void preDestroyTestInstance(ExtensionContext context) {
    if (ifRunning().isPresent()) {
      atEndOf(context, () -> {});
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    printLogsIfFailed(context);
  }

  /**
   * JUnit closes a context's store after the callbacks of all extensions. The cluster is therefore
   * still running while Spring closes the application's clients.
   */
  private void atEndOf(ExtensionContext context, Runnable release) {
    context.getStore(Namespace.create(this)).put(new Object(), new Use(release));
  }

  private synchronized void closeIfUnusedAfter(Runnable release) {
    release.run();
    if (tests == 0 && classes == 0) {
      close();
    }
  }

  private void printLogsIfFailed(ExtensionContext context) {
    context.getExecutionException().ifPresent(failure -> printLogs(context, failure));
  }

  private void printLogs(ExtensionContext context, Throwable failure) {
    if (failure instanceof TestAbortedException) {
      return;
    }
    for (MilenaNode node : ifRunning().map(RunningCluster::nodes).orElse(List.of())) {
      List<String> lines = node.log().lines().toList();
      List<String> tail = lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size());
      System.err.printf(
          "--- %s failed. Milena %s is %s. The last %d of its %d log lines:%n%s%n",
          context.getDisplayName(),
          node,
          node.isPaused() ? "paused" : node.isRunning() ? "running" : "not running",
          tail.size(),
          lines.size(),
          String.join(System.lineSeparator(), tail));
    }
  }

  /**
   * JUnit closes a {@code CloseableResource} until 5.12, and an {@code AutoCloseable} since 5.13.
   */
  @SuppressWarnings("deprecation")
  private final class Use implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    private final Runnable release;

    Use(Runnable release) {
      this.release = release;
    }

    @Override
    public void close() {
      closeIfUnusedAfter(release);
    }
  }
}
