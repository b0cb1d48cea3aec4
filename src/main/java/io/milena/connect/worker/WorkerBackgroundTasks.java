package io.milena.connect.worker;

import io.milena.connect.copy.source.SourceGauge;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that a worker runs in addition to Connect's. They publish reports, handle requests
 * and watch the pipeline directory.
 */
final class WorkerBackgroundTasks {

  private static final Logger LOG = LoggerFactory.getLogger(WorkerBackgroundTasks.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(5);

  /**
   * The maximum number of concurrent requests. Each dry run holds a connector and its connections.
   */
  private static final int REQUESTS_MAX = 4;

  private interface BackgroundTask {
    void run() throws IOException, InterruptedException;
  }

  private final DryRunContext worker;
  private final WorkerTopics topics;
  private final Operations operations;
  private final Supervisor supervisor;
  private final PipelineProbes probes;
  private final SkippedRecords skipped;
  private final Optional<PipelineDirectoryWatcher> directory;
  private final Semaphore requests = new Semaphore(REQUESTS_MAX);
  private volatile boolean isLeaving;

  WorkerBackgroundTasks(
      DryRunContext worker,
      WorkerTopics topics,
      Operations operations,
      TaskErrorAppender taskErrors,
      SkippedRecords skipped,
      Map<String, SourceGauge> gauges) {
    this.skipped = skipped;
    probes = new PipelineProbes(worker, gauges);
    worker.herder().connectMetrics().metrics().addReporter(skipped);
    this.worker = worker;
    this.topics = topics;
    this.operations = operations;
    supervisor = new Supervisor(worker, taskErrors, skipped, probes);
    String followed = worker.settings().originalsStrings().get(WorkerDirectory.PIPELINES);
    directory =
        followed == null
            ? Optional.empty()
            : Optional.of(new PipelineDirectoryWatcher(Path.of(followed), operations));
  }

  /**
   * Applies the pipeline directory once and starts the threads.
   *
   * @return the first report
   */
  List<PipelineStatus> begin() throws InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(this::leave, "milena-worker-shutdown"));
    repeat("reports", WorkerReport.INTERVAL, this::report);
    repeat("topic-probes", PipelineProbes.INTERVAL, probes::probeTopics);
    repeat("slot-probes", PipelineProbes.INTERVAL.multipliedBy(2), probes::probeSlots);
    repeat(
        "requests",
        Duration.ZERO,
        () -> topics.requestsTo(worker.id(), skipped::merge).forEach(this::take));
    if (directory.isPresent()) {
      var _ = succeeds("directory", directory.get()::poll);
      repeat("directory", POLL_INTERVAL, directory.get()::poll);
    }
    return report();
  }

  private void take(WorkerRequest request) {
    if (!requests.tryAcquire()) {
      topics.respond(
          request,
          WorkerResponse.error(
              503, "the worker is busy with %d other requests: try again".formatted(REQUESTS_MAX)));
      return;
    }
    Thread.ofPlatform()
        .daemon()
        .name("milena-request")
        .start(() -> {
          try {
            WorkerResponse response = operations.handle(request);
            report(); // Clients read the status right after the response.
            topics.respond(request, response);
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          } finally {
            requests.release();
          }
        });
  }

  private synchronized List<PipelineStatus> report() {
    if (isLeaving) {
      return List.of();
    }
    List<PipelineStatus> pipelines =
        supervisor.round(directory.map(PipelineDirectoryWatcher::rejected).orElse(Map.of()));
    send(pipelines);
    return pipelines;
  }

  private synchronized void leave() {
    isLeaving = true;
    skipped.update();
    send(List.of());
    topics.close();
  }

  private void send(List<PipelineStatus> pipelines) {
    List<String> connectors =
        worker.herder().plugins().connectors().stream()
            .map(each -> KnownConnector.simpleName(each.className()))
            .distinct()
            .toList();
    topics.report(
        new WorkerReport(
            worker.id(),
            worker.settings() instanceof StandaloneConfig,
            isLeaving,
            connectors,
            pipelines));
  }

  private void repeat(String name, Duration pause, BackgroundTask task) {
    Thread.ofPlatform()
        .daemon()
        .name("milena-" + name)
        .start(() -> {
          try {
            while (!isLeaving) {
              Thread.sleep(succeeds(name, task) ? pause : FAILURE_PAUSE);
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private static boolean succeeds(String name, BackgroundTask task) throws InterruptedException {
    try {
      task.run();
      return true;
    } catch (IOException | RuntimeException failure) {
      LOG.warn("Background task '{}' failed and will be retried", name, failure);
      return false;
    }
  }
}
