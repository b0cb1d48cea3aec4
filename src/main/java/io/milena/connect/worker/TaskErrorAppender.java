package io.milena.connect.worker;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.worker.WorkerLogs.Origin;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.errors.LogReporter;
import org.apache.kafka.connect.source.SourceRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Captures information that Connect only logs: the record at which a task failed, and the error
 * that a task keeps retrying while it is reported as running.
 */
final class TaskErrorAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {

  private static final Logger LOG = LoggerFactory.getLogger(TaskErrorAppender.class);
  private static final Pattern OF_SINK =
      Pattern.compile("consumed record is \\{topic='([^']*)', partition=(\\d+), offset=(\\d+)");
  private static final Pattern OF_SOURCE =
      Pattern.compile(
          "sourceOffset=(.*?)\\} ConnectRecord\\{topic='([^']*)', kafkaPartition=\\w+, key=(.*?),"
              + " keySchema=",
          Pattern.DOTALL);

  /**
   * How long an error counts as recent. It exceeds the backoff of connectors that retry internally
   * (10 seconds for Debezium).
   */
  private static final Duration RECENT = Duration.ofSeconds(20);

  private static final Pattern TRANSFORM =
      Pattern.compile("stage 'TRANSFORMATION' with class '([^']+)'");

  /**
   * The transform that rejected a record.
   *
   * @param type its class name
   * @param isTombstone whether the record is known to have had no value
   */
  record FailedTransform(String type, boolean isTombstone) {}

  private record RecentError(String cause, long atNanos) {}

  private final Map<Origin, String> records = new ConcurrentHashMap<>();
  private final Map<Origin, FailedTransform> transforms = new ConcurrentHashMap<>();
  private final Map<Origin, RecentError> errors = new ConcurrentHashMap<>();

  @Override
  protected void append(ILoggingEvent event) {
    if (!event.getLevel().isGreaterOrEqual(Level.WARN)
        || !(event.getThrowableProxy() instanceof ThrowableProxy thrown)) {
      return;
    }
    Origin origin = Origin.ofThisThread();
    String trace = Utils.stackTrace(thrown.getThrowable());
    if (event.getLoggerName().equals(LogReporter.class.getName())) {
      String record = record(event.getFormattedMessage());
      records.put(origin, record);
      Matcher transform = TRANSFORM.matcher(event.getFormattedMessage());
      boolean isTombstone =
          event.getFormattedMessage().contains(", value=null, valueSchema=")
              || trace.contains("found: null")
              || trace.contains("Record.value()\" is null");
      transforms.compute(
          origin,
          (_, _) -> transform.find() ? new FailedTransform(transform.group(1), isTombstone) : null);
      LOG.warn("Failed at {}: {}", record.isEmpty() ? "a record" : record, Causes.summary(trace));
    } else if (Causes.isTransient(trace)) {
      errors.put(origin, new RecentError(Causes.summary(trace), System.nanoTime()));
    }
  }

  private static String record(String message) {
    Matcher sink = OF_SINK.matcher(message);
    if (sink.find()) {
      return "offset %s of %s-%s".formatted(sink.group(3), sink.group(1), sink.group(2));
    }
    Matcher source = OF_SOURCE.matcher(message);
    if (!source.find()) {
      return "";
    }
    return sourceRecord(source.group(2), source.group(3), source.group(1));
  }

  private static String sourceRecord(String topic, String key, String offset) {
    // Snapshot offsets and the identity hashes printed for byte arrays differ between runs.
    String label =
        key.equals("null")
            ? "from " + offset
            : "with key " + key.replaceAll("\\[B@\\w+|java\\.nio\\.\\w+\\[.*?]", "(bytes)");
    return "the record for %s %s".formatted(topic, Causes.shortened(label, 200));
  }

  /** Makes a record that is too large to send the {@link #lastRecord} of its task. */
  void noteOversized(Origin origin, SourceRecord record) {
    records.put(
        origin,
        sourceRecord(
            String.valueOf(record.topic()),
            String.valueOf(record.key()),
            String.valueOf(record.sourceOffset())));
  }

  /**
   * Returns the last record that a converter, a transform or the sink rejected; empty if there is
   * none.
   */
  String lastRecord(Origin origin) {
    return records.getOrDefault(origin, "");
  }

  /** Returns the transform that rejected the {@link #lastRecord}, if one did. */
  Optional<FailedTransform> lastTransform(Origin origin) {
    return Optional.ofNullable(transforms.get(origin));
  }

  /** Returns the recent transient error of a connector or task, if any. */
  Optional<String> recent(Origin origin) {
    return Optional.ofNullable(errors.get(origin))
        .filter(issue -> System.nanoTime() - issue.atNanos < RECENT.toNanos())
        .map(RecentError::cause);
  }

  /** Clears the recent error once records flow again. */
  void clear(Origin origin) {
    errors.remove(origin);
  }

  /** Discards the state of all pipelines except the given ones. */
  void retain(Collection<String> pipelines) {
    transforms.keySet().removeIf(origin -> !pipelines.contains(origin.pipeline()));
    records.keySet().removeIf(origin -> !pipelines.contains(origin.pipeline()));
    errors.keySet().removeIf(origin -> !pipelines.contains(origin.pipeline()));
  }
}
