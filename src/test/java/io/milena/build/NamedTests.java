package io.milena.build;

import io.milena.build.search.OutcomeListener;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the tests that are named on the command line of {@code bin/test}. */
public final class NamedTests {

  private static final Path CLASSES = Path.of("target/test-classes");
  private static final int STACK_LINES_MAX = 25;

  private NamedTests() {}

  /**
   * @param names simple class names, which may contain the wildcard {@code *}, each optionally
   *     followed by {@code #} and the name of a method
   */
  public static void main(String[] names) throws IOException, ClassNotFoundException {
    PrintWriter console = new PrintWriter(System.out, true);
    List<DiscoverySelector> selectors = new ArrayList<>();
    for (String name : names) {
      List<DiscoverySelector> selected = select(name);
      if (selected.isEmpty()) {
        console.println("No test has the name " + name + ".");
        System.exit(2);
      }
      selectors.addAll(selected);
    }
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectors).build(),
            listener,
            new OutcomeListener());
    TestExecutionSummary summary = listener.getSummary();
    summary.printFailuresTo(console, STACK_LINES_MAX);
    console.printf(
        "%d passed, %d failed, %d skipped%n",
        summary.getTestsSucceededCount(),
        summary.getTotalFailureCount(),
        summary.getTestsSkippedCount() + summary.getTestsAbortedCount());
    System.exit(summary.getTotalFailureCount() == 0 && summary.getTestsFoundCount() > 0 ? 0 : 1);
  }

  private static List<DiscoverySelector> select(String name)
      throws IOException, ClassNotFoundException {
    String[] parts = name.split("#", 2);
    String pattern = parts[0].replace("*", "\\w*") + "\\.class";
    List<DiscoverySelector> selectors = new ArrayList<>();
    try (Stream<Path> files = Files.walk(CLASSES)) {
      for (Path file : files.filter(f -> f.getFileName().toString().matches(pattern)).toList()) {
        String className = CLASSES.relativize(file).toString().replace(".class", "");
        Class<?> type =
            Class.forName(className.replace('/', '.'), false, NamedTests.class.getClassLoader());
        if (parts.length == 1) {
          selectors.add(DiscoverySelectors.selectClass(type));
          continue;
        }
        for (Method method :
            ReflectionSupport.findMethods(
                type, m -> m.getName().equals(parts[1]), HierarchyTraversalMode.TOP_DOWN)) {
          selectors.add(DiscoverySelectors.selectMethod(type, method));
        }
      }
    }
    return selectors;
  }
}
