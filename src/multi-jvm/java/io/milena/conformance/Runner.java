package io.milena.conformance;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.milena.conformance.TestStatus.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the selected tests that have no result yet, one at a time, and appends their results. */
final class Runner implements TestExecutionListener {

  /** The exit code that requests a new JVM, which ends the threads that failed tests have left. */
  private static final int RESTART = 75;

  private static final Duration JVM_LIFETIME = Duration.ofMinutes(10);
  private static final Duration VARIANT_TIMEOUT = Duration.ofMinutes(6);
  private static final ScheduledExecutorService TIMER =
      Executors.newSingleThreadScheduledExecutor();

  private final Path results;
  private final Map<String, TestStatus> pending = new HashMap<>();
  private final List<Failure> failures = new ArrayList<>();
  private int completedVariants;
  private Future<?> timeout = CompletableFuture.completedFuture(null);

  private Runner(Path results, List<TestStatus> tests) {
    this.results = results;
    tests.forEach(test -> pending.put(test.test(), test));
  }

  /** Takes the suite, the file with the selected lines of the list, and the file of results. */
  static void main(String[] arguments) throws IOException {
    ReusedKeys.install();
    Path results = Path.of(arguments[2]);
    Set<String> done = TestStatus.read(results).keySet();
    Map<String, List<TestStatus>> classes =
        TestStatus.read(Path.of(arguments[1])).values().stream()
            .filter(test -> test.suite().equals(arguments[0]) && !done.contains(test.key()))
            .collect(
                Collectors.groupingBy(
                    TestStatus::className, LinkedHashMap::new, Collectors.toList()));
    Instant end = Instant.now().plus(JVM_LIFETIME);
    classes.forEach((name, tests) -> {
      if (Instant.now().isAfter(end)) {
        Runtime.getRuntime().halt(RESTART);
      }
      new Runner(results, tests).run(name);
    });
    Runtime.getRuntime().halt(0);
  }

  private void run(String className) {
    PostDiscoveryFilter isPending =
        test ->
            FilterResult.includedIf(
                name(test.getSource()).filter(pending::containsKey).isPresent());
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectClass(className))
            .filters(isPending)
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true");
    LauncherFactory.create().execute(request.build(), this);
    timeout.cancel(false);
  }

  /** Returns CLASS#METHOD for a method or one of its variants, and nothing for a class. */
  static Optional<String> name(Optional<TestSource> source) {
    return source.orElse(null) instanceof MethodSource method
        ? Optional.of(method.getClassName() + "#" + method.getMethodName())
        : Optional.empty();
  }

  @Override
  public synchronized void executionStarted(TestIdentifier id) {
    String name = name(id.getSource()).orElse("");
    System.out.printf("%tT === %s %s%n", LocalTime.now(), name, id.getDisplayName());
    CurrentTest.begin(name);
    timeout.cancel(false);
    timeout = TIMER.schedule(() -> abandon(id), VARIANT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private synchronized void abandon(TestIdentifier id) {
    Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false))
        .forEach(System.out::print);
    failures.add(new Failure(false, "timeout", ""));
    record(id);
    Runtime.getRuntime().halt(RESTART);
  }

  @Override
  public synchronized void executionFinished(TestIdentifier id, TestExecutionResult result) {
    ReusedKeys.rewind(); // The constructor of the next test can already generate keys.
    result.getThrowable().ifPresent(thrown -> thrown.printStackTrace(System.out));
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      failures.add(Failure.of(result.getThrowable().orElseThrow()));
    } else if (id.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
      completedVariants++;
      // Such a test has only tested Kafka's classes. Streams starts its brokers for a whole class.
      if (!CurrentTest.hasBroker() && !CurrentTest.matches("^org.apache.kafka.streams")) {
        failures.add(new Failure(true, "no-broker", ""));
      }
    }
    recordUnlessVariant(id);
  }

  @Override
  public synchronized void executionSkipped(TestIdentifier id, String reason) {
    recordUnlessVariant(id);
  }

  private void recordUnlessVariant(TestIdentifier id) {
    if (!id.getUniqueId().contains("[test-template-invocation:")) {
      record(id);
    }
  }

  /** Records the result of a method, or of all methods of a class that did not get to run them. */
  private void record(TestIdentifier id) {
    boolean wasSkipped = completedVariants == 0 && failures.isEmpty();
    for (String name : name(id.getSource()).map(Set::of).orElse(Set.copyOf(pending.keySet()))) {
      TestStatus test = pending.remove(name);
      if (test != null) {
        append(
            wasSkipped
                ? test.with(Kind.EXCLUDED, "", "Kafka skips it.")
                : Failure.result(test, failures));
      }
    }
    failures.clear();
    completedVariants = 0;
  }

  private void append(TestStatus result) {
    try {
      Files.writeString(results, result + "\n", StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
