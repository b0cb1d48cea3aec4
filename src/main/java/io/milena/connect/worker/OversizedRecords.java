package io.milena.connect.worker;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.milena.connect.worker.WorkerLogs.Origin;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Identifies a source record that is too large to send. Connect logs the exception and then, at
 * TRACE level, the record. A turbo filter sees the arguments of a message even if its level is
 * disabled, so the record's value is never formatted or logged.
 */
final class OversizedRecords extends TurboFilter {

  private static final String SEND_FAILED = "{} failed to send record to {}: ";
  private static final String FAILED_RECORD = "{} Failed record: {}";

  /** The producer's thread logs these messages, so only the task's description names the origin. */
  private static final Pattern TASK = Pattern.compile("\\{id=(.+)-(\\d+)}$");

  private static final ThreadLocal<Boolean> WAS_TOO_LARGE = ThreadLocal.withInitial(() -> false);

  /** Only a task's first failure counts: the rest of its transaction fails with the same cause. */
  private final Set<Object> failedTasks =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private final BiConsumer<Origin, SourceRecord> listener;

  OversizedRecords(BiConsumer<Origin, SourceRecord> listener) {
    this.listener = listener;
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable failure) {
    if (arguments == null || arguments.length == 0) {
      return FilterReply.NEUTRAL;
    }
    Object last = arguments[arguments.length - 1];
    if (SEND_FAILED.equals(format)) {
      WAS_TOO_LARGE.set(last instanceof RecordTooLargeException && failedTasks.add(arguments[0]));
    } else if (FAILED_RECORD.equals(format)
        && last instanceof SourceRecord record
        && WAS_TOO_LARGE.get()) {
      Matcher task = TASK.matcher(String.valueOf(arguments[0]));
      if (task.find()) {
        listener.accept(new Origin(task.group(1), Integer.parseInt(task.group(2))), record);
      }
    }
    return FilterReply.NEUTRAL;
  }
}
