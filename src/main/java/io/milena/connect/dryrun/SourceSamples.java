package io.milena.connect.dryrun;

import io.milena.connect.copy.DetachedSource;
import io.milena.connect.copy.source.ZeroDates;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * Runs a source task from the beginning until it has returned a few records, without committing
 * anything.
 */
final class SourceSamples {

  /** The setting that specifies whether a dry run may read from the source. */
  static final String ALLOWED = "milena.sample";

  private static final Duration FIRST_RECORD_WAIT = Duration.ofSeconds(20);
  private static final Duration NEXT_RECORD_WAIT = Duration.ofSeconds(2);
  private static final Duration POLL_PAUSE = Duration.ofMillis(20);

  private final PipelineDryRun dryRun;
  private final Map<String, String> settings;

  SourceSamples(PipelineDryRun dryRun) {
    this.dryRun = dryRun;
    settings =
        dryRun.isDebeziumSource()
            ? DetachedSource.withoutSideEffects(ZeroDates.settingsFor(dryRun.settings))
            : new HashMap<>(dryRun.settings);
    if (dryRun.isDebeziumSource()) {
      settings.put("max.batch.size", "16");
      settings.put("max.queue.size", "64");
    }
  }

  /**
   * Returns whether reading is known to have no side effects. Other sources may remove messages
   * from a queue, and MirrorMaker creates topics.
   */
  static boolean isHarmless(PipelineDryRun dryRun) {
    return dryRun.settings.containsKey(ALLOWED)
        ? Boolean.parseBoolean(dryRun.setting(ALLOWED))
        : dryRun.isDebeziumSource()
            || dryRun
                .connector()
                .getClass()
                .getSimpleName()
                .matches("(FileStream|Mongo)SourceConnector");
  }

  List<SourceRecord> read(int count) throws InterruptedException {
    try (DetachedSource source = new DetachedSource(dryRun.connector(), settings)) {
      return source.start()
          ? poll(source, count).stream().map(ZeroDates.of(dryRun.settings)).toList()
          : List.of();
    }
  }

  private static List<SourceRecord> poll(DetachedSource task, int count)
      throws InterruptedException {
    List<SourceRecord> records = new ArrayList<>();
    long deadlineNanos = System.nanoTime() + FIRST_RECORD_WAIT.toNanos();
    while (records.size() < count && System.nanoTime() - deadlineNanos < 0) {
      List<SourceRecord> more = task.poll();
      if (more.isEmpty()) {
        Thread.sleep(POLL_PAUSE);
      } else {
        records.addAll(more);
        deadlineNanos = System.nanoTime() + NEXT_RECORD_WAIT.toNanos();
      }
    }
    return records.stream().limit(count).toList();
  }
}
