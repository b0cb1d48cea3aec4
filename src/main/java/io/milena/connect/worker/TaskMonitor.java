package io.milena.connect.worker;

import io.milena.connect.copy.source.SourceGauge;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.RestartBackoff;
import io.milena.connect.pipeline.message.PipelineStatus.Part;
import io.milena.connect.pipeline.message.PipelineStatus.State;
import io.milena.connect.worker.WorkerLogs.Origin;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.connect.runtime.AbstractStatus;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorOffsets;
import org.apache.kafka.connect.util.ConnectorTaskId;
import org.apache.kafka.connect.util.FutureCallback;
import org.apache.kafka.connect.util.LoggingContext;
import org.apache.kafka.connect.util.SinkUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors one connector or task on this worker. It measures the record rate and restarts it
 * according to {@link RestartBackoff}.
 */
final class TaskMonitor {

  private static final Logger LOG = LoggerFactory.getLogger(TaskMonitor.class);
  private static final long RATE_MS_MIN = 1_000;
  private static final int OFFSETS_WAIT_SECONDS = 2;

  private final Herder herder;
  private final TaskErrorAppender taskErrors;
  private final Origin origin;

  private RestartBackoff restarts = RestartBackoff.NONE;

  /**
   * The approximate position at which a sink failed without identifying a record, or empty. The
   * external system may be the cause, so retries continue.
   */
  private String near = "";

  private @Nullable AbstractStatus<?> counted;
  private volatile boolean isRestartRequested;
  private long records;
  private long recordsAtMs;
  private double rate;

  TaskMonitor(Herder herder, TaskErrorAppender taskErrors, Origin origin, long nowMs) {
    this.herder = herder;
    this.taskErrors = taskErrors;
    this.origin = origin;
    recordsAtMs = nowMs;
  }

  /** Returns the status of a connector or task based only on Connect's status. */
  static Part plain(Origin origin, AbstractStatus<?> status) {
    State state =
        switch (status.state()) {
          case RUNNING -> State.RUNNING;
          case PAUSED -> State.PAUSED;
          case STOPPED -> State.STOPPED;
          case FAILED -> State.RETRYING;
          case UNASSIGNED, RESTARTING, DESTROYED -> State.WAITING;
        };
    return new Part(
        origin.task() == Origin.CONNECTOR ? "connector" : "task " + origin.task(),
        status.workerId(),
        state,
        0,
        0,
        "");
  }

  /** Returns the current status, and restarts the connector or task if a retry is due. */
  Part poll(AbstractStatus<?> status, Optional<SourceGauge> gauge, long nowMs) {
    long total = measure(gauge, nowMs);
    Part plain = plain(origin, status);
    State state = plain.state();
    String cause = "";
    if (status.state() == AbstractStatus.State.FAILED) {
      cause = handleFailure(status, nowMs);
      state = restarts.isGivenUp() ? State.FAILED : State.RETRYING;
    } else if (state == State.RUNNING) {
      cause = taskErrors.recent(origin).orElse("");
      state = cause.isEmpty() ? state : State.RETRYING;
    }
    return new Part(plain.name(), plain.worker(), state, total, rate, cause);
  }

  @SuppressWarnings("ReferenceEquality") // The next failure has an equal but distinct status.
  private String handleFailure(AbstractStatus<?> status, long nowMs) {
    String trace = Objects.toString(status.trace(), "");
    if (status != counted) {
      counted = status;
      isRestartRequested = false;
      boolean mayBeRecord = !Causes.isTransient(trace);
      restarts =
          restarts.failed(
              (mayBeRecord && isToleranceExceeded(trace)) || Causes.isTooLarge(trace)
                  ? taskErrors.lastRecord(origin)
                  : "",
              nowMs);
      near =
          mayBeRecord
                  && restarts.record().isEmpty()
                  && trace.contains("WorkerSinkTask.deliverMessages")
              ? uncommitted()
              : "";
      try (LoggingContext _ = WorkerLogs.of(origin.pipeline())) {
        LOG.warn("{}", cause(trace, nowMs));
      }
    }
    if (!isRestartRequested && nowMs >= restarts.dueMs()) {
      isRestartRequested = true;
      org.apache.kafka.connect.util.Callback<Void> done =
          (failure, _) -> {
            if (failure != null) {
              isRestartRequested = false;
            }
          };
      if (origin.task() == Origin.CONNECTOR) {
        herder.restartConnector(origin.pipeline(), done);
      } else {
        herder.restartTask(new ConnectorTaskId(origin.pipeline(), origin.task()), done);
      }
    }
    return cause(trace, nowMs);
  }

  private String cause(String trace, long nowMs) {
    if (!restarts.isGivenUp()) {
      return "%s (failure %d%s; retrying in %d s)"
          .formatted(
              Causes.summary(trace),
              restarts.failures(),
              near.isEmpty() ? "" : ", at " + near,
              Math.max(0, Math.ceilDiv(restarts.dueMs() - nowMs, 1_000)));
    }
    String failure = "failed twice at %s: %s".formatted(restarts.record(), Causes.summary(trace));
    if (Causes.isIncompatibleSchema(trace) || Causes.isTooLarge(trace)) {
      return failure.replace("restart NAME", "restart " + origin.pipeline());
    }
    TaskErrorAppender.FailedTransform transform = taskErrors.lastTransform(origin).orElse(null);
    if (transform != null) {
      List<String> aliases = aliasesOf(transform.type());
      failure +=
          " (in transform %s)"
              .formatted(aliases.isEmpty() ? transform.type() : String.join(" or ", aliases));
      if (transform.isTombstone()) {
        return failure
            + ". The record is a tombstone, which marks a deleted row. "
            + Causes.tombstoneRemedy(aliases.size() == 1 ? aliases.getFirst() : "NAME");
      }
    }
    // A source has no dead-letter topic, so a record that it skips is lost.
    return "%s. Fix that and run 'bin/milena connect restart %s'%s"
        .formatted(
            failure,
            origin.pipeline(),
            trace.contains("WorkerSinkTask")
                ? ", or set errors.tolerance = all to move such records to a dead-letter topic"
                : "");
  }

  /** Connect logs only the class of a transform. */
  private List<String> aliasesOf(String type) {
    ConnectorInfo connector = herder.connectorInfo(origin.pipeline());
    Map<String, String> settings = connector == null ? Map.of() : connector.config();
    return Pipeline.items(settings, "transforms").stream()
        .filter(alias -> type.endsWith(settings.getOrDefault("transforms." + alias + ".type", "")))
        .toList();
  }

  private static boolean isToleranceExceeded(String trace) {
    return trace.contains("Tolerance exceeded");
  }

  /**
   * Describes where a sink failed. A sink that simply throws does not identify the record, which
   * must be at or after the committed offsets.
   */
  private String uncommitted() {
    FutureCallback<ConnectorOffsets> offsets = new FutureCallback<>();
    herder.connectorOffsets(origin.pipeline(), offsets);
    try {
      String locations =
          offsets.get(OFFSETS_WAIT_SECONDS, TimeUnit.SECONDS).offsets().stream()
              .map(each ->
                  "offset %s of %s-%s"
                      .formatted(
                          each.offset().get(SinkUtils.KAFKA_OFFSET_KEY),
                          each.partition().get(SinkUtils.KAFKA_TOPIC_KEY),
                          each.partition().get(SinkUtils.KAFKA_PARTITION_KEY)))
              .sorted()
              .collect(Collectors.joining(", "));
      return locations.isEmpty()
          ? "its first records"
          : "the records from " + Causes.shortened(locations, 300) + " on";
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return "";
    } catch (ExecutionException | java.util.concurrent.TimeoutException _) {
      return "";
    }
  }

  private long measure(Optional<SourceGauge> gauge, long nowMs) {
    // Connect's own count includes heartbeats.
    long total =
        gauge.isPresent() && origin.task() != Origin.CONNECTOR
            ? gauge.get().records()
            : metric("source-task-metrics", "source-record-write-total")
                + metric("sink-task-metrics", "sink-record-send-total");
    if (total > records) {
      taskErrors.clear(origin);
    }
    if (nowMs - recordsAtMs >= RATE_MS_MIN) {
      rate = (total < records ? total : total - records) * 1_000.0 / (nowMs - recordsAtMs);
      records = total;
      recordsAtMs = nowMs;
    }
    return total;
  }

  private long metric(String group, String name) {
    KafkaMetric metric =
        herder
            .connectMetrics()
            .metrics()
            .metric(
                new MetricName(
                    name,
                    group,
                    "",
                    Map.of(
                        "connector", origin.pipeline(), "task", Integer.toString(origin.task()))));
    return metric != null && metric.metricValue() instanceof Number number ? number.longValue() : 0;
  }
}
