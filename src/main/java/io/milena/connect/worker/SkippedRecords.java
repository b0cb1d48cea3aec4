package io.milena.connect.worker;

import io.milena.common.files.AtomicFileWriter;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.connect.search.SearchSinkTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the records that each pipeline has skipped because of {@code errors.tolerance=all}, and
 * the tombstones that the search sink has ignored.
 *
 * <p>Connect's metrics start at zero whenever a task starts. Each worker therefore adds up the
 * increments of its own tasks, learns the other workers' totals from their reports, and stores all
 * of them in a file. Totals only grow, so the larger of two values is the newer one.
 */
final class SkippedRecords implements MetricsReporter {

  private static final Logger LOG = LoggerFactory.getLogger(SkippedRecords.class);
  private static final String GROUP = "task-error-metrics";

  /** The content of the file: totals by pipeline and worker. */
  private record Stored(Map<String, Map<String, Long>> totals) {}

  /** The error metrics of one run of one task. They stay readable after Connect removes them. */
  private static final class Run {
    final String pipeline;
    final Map<String, KafkaMetric> metrics = new ConcurrentHashMap<>();
    volatile boolean isOver;
    long counted;

    Run(String pipeline) {
      this.pipeline = pipeline;
    }

    /**
     * Connect's metric omits records that a sink task or the producer rejects. Those are reported
     * without counting as an error, while a failure that stops the task counts as both.
     */
    long skipped() {
      long reported =
          Math.max(value("total-errors-logged"), value("deadletterqueue-produce-requests"));
      return value("total-records-skipped")
          + value(SearchSinkTask.IGNORED_TOMBSTONES)
          + Math.max(0, reported - value("total-record-errors"));
    }

    private long value(String name) {
      KafkaMetric metric = metrics.get(name);
      return metric != null && metric.metricValue() instanceof Number number
          ? number.longValue()
          : 0;
    }
  }

  private final String worker;
  private final Path file;
  private final Map<Map<String, String>, Run> byTask = new ConcurrentHashMap<>();
  private final Queue<Run> runs = new ConcurrentLinkedQueue<>();
  private final Map<String, Map<String, Long>> totals = new TreeMap<>();
  private Set<String> pipelines = Set.of();
  private boolean isChanged;

  SkippedRecords(String worker, Path file) throws IOException {
    this.worker = worker;
    this.file = file;
    if (Files.exists(file)) {
      Messages.read(Files.readAllBytes(file), Stored.class)
          .ifPresentOrElse(
              stored -> totals.putAll(stored.totals),
              () -> LOG.warn("{} is corrupt, so the counts of skipped records restart", file));
    }
  }

  /**
   * Adds what this worker's tasks have skipped since the last call, and stores the totals.
   *
   * @param existing all pipelines; the total of one that has been removed is dropped
   */
  synchronized void update(Collection<String> existing) {
    for (Run run : List.copyOf(runs)) {
      boolean isOver = run.isOver;
      long added = run.skipped() - run.counted;
      if (added > 0 && (existing.contains(run.pipeline) || !isOver)) {
        run.counted += added;
        totalsOf(run.pipeline).merge(worker, added, Long::sum);
        isChanged = true;
      }
      if (isOver) {
        runs.remove(run);
      }
    }
    // A standalone worker starts without pipelines, so absence alone does not mean removal.
    isChanged |=
        totals.keySet().removeIf(name -> pipelines.contains(name) && !existing.contains(name));
    pipelines = Set.copyOf(existing);
    if (isChanged) {
      try {
        AtomicFileWriter.write(file, Messages.bytes(new Stored(totals)));
        isChanged = false;
      } catch (IOException failure) {
        LOG.warn("Cannot store the counts of skipped records: {}", failure.toString());
      }
    }
  }

  /** Adds and stores the latest increments, for a worker that is stopping. */
  synchronized void update() {
    update(pipelines);
  }

  /** Adopts the totals in another worker's report. */
  synchronized void merge(WorkerReport report) {
    for (PipelineStatus status : report.pipelines()) {
      status
          .skippedByWorker()
          .forEach((other, total) -> {
            if (pipelines.contains(status.name())
                && total > totalsOf(status.name()).getOrDefault(other, 0L)) {
              totalsOf(status.name()).put(other, total);
              isChanged = true;
            }
          });
    }
  }

  /** Returns a pipeline's totals by worker. */
  synchronized Map<String, Long> of(String pipeline) {
    return Map.copyOf(totals.getOrDefault(pipeline, Map.of()));
  }

  private Map<String, Long> totalsOf(String pipeline) {
    return totals.computeIfAbsent(pipeline, _ -> new HashMap<>());
  }

  @Override
  public void init(List<KafkaMetric> metrics) {
    metrics.forEach(this::metricChange);
  }

  @Override
  public void metricChange(KafkaMetric metric) {
    if (metric.metricName().group().equals(GROUP)
        || metric.metricName().name().equals(SearchSinkTask.IGNORED_TOMBSTONES)) {
      byTask
          .computeIfAbsent(
              metric.metricName().tags(),
              tags -> {
                Run run = new Run(Objects.toString(tags.get("connector")));
                runs.add(run);
                return run;
              })
          .metrics
          .put(metric.metricName().name(), metric);
    }
  }

  @Override
  public void metricRemoval(KafkaMetric metric) {
    Run run =
        metric.metricName().group().equals(GROUP)
            ? byTask.remove(metric.metricName().tags())
            : null;
    if (run != null) {
      run.isOver = true;
    }
  }

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
