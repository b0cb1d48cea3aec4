package io.milena.testing;

import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.opentest4j.TestAbortedException;

/** The {@link MilenaCluster} that is created if JUnit is on the class path. */
final class ClusterExtension extends MilenaCluster
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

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
    atEndOf(context, () -> classes--);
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

  @Override
  public void afterAll(ExtensionContext context) {
    printLogsIfFailed(context);
  }

  /**
   * JUnit closes a context's store after the callbacks of all extensions. The cluster is therefore
   * still running while Spring closes the application's clients.
   */
  private void atEndOf(ExtensionContext context, Runnable release) {
    context.getStore(Namespace.create(this)).put(context.getUniqueId(), new Use(release));
  }

  private synchronized void closeIfUnusedAfter(Runnable release) {
    release.run();
    if (tests == 0 && classes == 0) {
      close();
    }
  }

  private void printLogsIfFailed(ExtensionContext context) {
    if (context
        .getExecutionException()
        .filter(cause -> !(cause instanceof TestAbortedException))
        .isEmpty()) {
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
