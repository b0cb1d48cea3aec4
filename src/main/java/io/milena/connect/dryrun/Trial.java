package io.milena.connect.dryrun;

import static java.util.Objects.requireNonNull;

import io.milena.pipeline.ConnectorSettings;
import io.milena.pipeline.Finding;
import io.milena.pipeline.Finding.Severity;
import io.milena.pipeline.Finding.Step;
import io.milena.pipeline.Pipeline;
import io.milena.pipeline.message.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.util.LoggingContext;
import org.jspecify.annotations.Nullable;

/** One pipeline on its way through the steps, and what they have found. */
final class Trial {

  private static final Duration PATIENCE = Duration.ofSeconds(45);
  private static final String LOG_NAME = "_dry-runs";

  final Workplace worker;
  final Pipeline pipeline;

  /** All of the connector's; after the first step with the values of {@code ${...}}. */
  final Map<String, String> settings;

  /** The settings of the connector that runs under this name; empty if there is none. */
  final Map<String, String> running;

  /** The tables that this change adds without their existing rows. */
  final List<String> uncopiedTables = new ArrayList<>();

  final List<List<Verdict.Stage>> samples = new ArrayList<>();

  private final Set<Finding> findings = new LinkedHashSet<>();
  private final Set<String> faulty = new HashSet<>();
  private final @Nullable Connector connector;

  Trial(Workplace worker, Pipeline pipeline, Map<String, String> running) {
    this.running = new HashMap<>(running);
    this.worker = worker;
    this.pipeline = pipeline;
    settings = ConnectorSettings.of(pipeline, worker.group(), worker.login());
    findings.addAll(pipeline.findings());
    connector = worker.newConnector(setting(Pipeline.CONNECTOR));
  }

  boolean hasConnector() {
    return connector != null;
  }

  Connector connector() {
    return requireNonNull(connector);
  }

  boolean isSink() {
    return connector == null ? pipeline.readsTopics() : connector instanceof SinkConnector;
  }

  boolean isDebeziumSource() {
    return !isSink() && connector().getClass().getName().startsWith("io.debezium.");
  }

  /** Empty if it is not set. */
  String setting(String name) {
    return settings.getOrDefault(name, "");
  }

  /** A new transform, predicate or converter, as the connector would get it. */
  Object plugin(String className) throws ClassNotFoundException {
    return worker.plugins().newPlugin(className, null, loader());
  }

  ClassLoader loader() {
    return connector == null
        ? worker.plugins().delegatingLoader()
        : connector.getClass().getClassLoader();
  }

  /** Runs code of the connector, which may never return, on a thread with its class loader. */
  <T> T inConnector(Callable<T> work) throws ExecutionException, InterruptedException {
    FutureTask<T> task =
        new FutureTask<>(() -> {
          // Not the pipeline's: a connector that is stopped in the middle of its work logs errors.
          try (LoggingContext _ = LoggingContext.forConnector(LOG_NAME)) {
            return work.call();
          }
        });
    Thread thread = Thread.ofPlatform().daemon().name("dry-run-" + pipeline.name()).unstarted(task);
    thread.setContextClassLoader(loader());
    thread.start();
    try {
      return task.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (java.util.concurrent.TimeoutException _) {
      throw new ConnectException(
          "the connector has not answered in %d s: can the worker reach the other system?"
              .formatted(PATIENCE.toSeconds()));
    } finally {
      task.cancel(true);
    }
  }

  /** Only the first of a setting is told: others follow from it. */
  void fault(Step step, String setting, String text) {
    if (setting.isEmpty() || faulty.add(setting)) {
      add(step, Severity.FAULT, setting, text);
    }
  }

  void add(Step step, Severity severity, String setting, String text) {
    findings.add(new Finding(step, severity, pipeline.line(setting), text));
  }

  boolean isFaulty(java.util.function.Predicate<String> setting) {
    return faulty.stream().anyMatch(setting);
  }

  boolean hasFault(Step step) {
    return findings.stream()
        .anyMatch(each -> each.step() == step && each.severity() == Severity.FAULT);
  }

  List<Finding> findings() {
    return findings.stream()
        .sorted(Comparator.comparing(Finding::step).thenComparingInt(Finding::line))
        .toList();
  }
}
