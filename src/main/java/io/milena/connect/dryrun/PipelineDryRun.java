package io.milena.connect.dryrun;

import static java.util.Objects.requireNonNull;

import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.Finding.Step;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.ResolvedSecrets;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.message.Verdict;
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

/** The state of one pipeline's dry run, including the findings so far. */
final class PipelineDryRun {

  private static final Duration CONNECTOR_TIMEOUT = Duration.ofSeconds(45);
  private static final String LOG_NAME = "_dry-runs";

  final DryRunContext worker;
  final Pipeline pipeline;

  /**
   * The complete connector configuration. The first step resolves its {@code ${...}} placeholders.
   */
  final Map<String, String> settings;

  /** The settings of the connector that runs under this name; empty if there is none. */
  final Map<String, String> running;

  /** The tables that this change adds without their existing rows. */
  final List<String> uncopiedTables = new ArrayList<>();

  /** The tables that this change adds, and whose existing rows the source copies. */
  final List<String> tablesToCopy = new ArrayList<>();

  /** The slot and the publication that do not exist yet, and that the source will create. */
  PostgresObjects toCreate = PostgresObjects.NONE;

  final List<List<Verdict.Stage>> samples = new ArrayList<>();

  private final Set<Finding> findings = new LinkedHashSet<>();
  private final Set<String> faulty = new HashSet<>();
  private final @Nullable Connector connector;

  PipelineDryRun(DryRunContext worker, Pipeline pipeline, Map<String, String> running) {
    this.running = new HashMap<>(running);
    this.worker = worker;
    this.pipeline = pipeline;
    settings = worker.connectorSettings(pipeline, running);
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

  /** Returns the value of a setting, or an empty string if it is not set. */
  String setting(String name) {
    return settings.getOrDefault(name, "");
  }

  /** Instantiates a transform, predicate or converter as Connect would for this connector. */
  Object plugin(String className) throws ClassNotFoundException {
    return worker.plugins().newPlugin(className, null, loader());
  }

  ClassLoader loader() {
    return connector == null
        ? worker.plugins().delegatingLoader()
        : connector.getClass().getClassLoader();
  }

  /**
   * Runs connector code on a separate thread with the connector's class loader. A timeout applies,
   * because the code may never return.
   */
  <T> T inConnector(Callable<T> work) throws ExecutionException, InterruptedException {
    FutureTask<T> task =
        new FutureTask<>(() -> {
          // Do not use the pipeline's log: a connector that is stopped midway logs errors.
          try (LoggingContext _ = LoggingContext.forConnector(LOG_NAME)) {
            return work.call();
          }
        });
    Thread thread = Thread.ofPlatform().daemon().name("dry-run-" + pipeline.name()).unstarted(task);
    thread.setContextClassLoader(loader());
    thread.start();
    try {
      return task.get(CONNECTOR_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (java.util.concurrent.TimeoutException _) {
      throw new ConnectException(
          "the connector did not respond within %d s: check that the worker can reach the external system"
              .formatted(CONNECTOR_TIMEOUT.toSeconds()));
    } finally {
      task.cancel(true);
    }
  }

  /**
   * Reports an error. Only the first error of each setting is reported, because later ones follow
   * from it.
   */
  void fault(Step step, String setting, String text) {
    if (setting.isEmpty() || faulty.add(setting)) {
      add(step, Severity.ERROR, setting, text);
    }
  }

  void add(Step step, Severity severity, String setting, String text) {
    findings.add(new Finding(step, severity, pipeline.line(setting), ResolvedSecrets.hidden(text)));
  }

  boolean isFaulty(java.util.function.Predicate<String> setting) {
    return faulty.stream().anyMatch(setting);
  }

  boolean hasFault(Step step) {
    return findings.stream()
        .anyMatch(each -> each.step() == step && each.severity() == Severity.ERROR);
  }

  List<Finding> findings() {
    return findings.stream()
        .sorted(Comparator.comparing(Finding::step).thenComparingInt(Finding::line))
        .toList();
  }
}
