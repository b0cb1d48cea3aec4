package io.milena.sql.flink;

import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.RunDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints and the delivery guarantee of a persistent query.
 *
 * @param name the name under which Flink lists the job
 * @param run the directory for the checkpoints of this run
 * @param restoreFrom the checkpoint or savepoint to begin with, or null for the first run
 * @param transactions the settings for exactly-once delivery, or null for at-least-once delivery
 */
public record RunSettings(
    String name,
    RunDirectory run,
    @Nullable Path restoreFrom,
    Duration interval,
    @Nullable Transactions transactions) {

  /** The transactions of a sink. The prefix must be the same in every run of a query. */
  public record Transactions(String idPrefix, Duration timeout) {}

  Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    settings.put("pipeline.name", name);
    settings.put("execution.checkpointing.interval", interval.toMillis() + " ms");
    settings.put("execution.checkpointing.dir", run.path().toUri().toString());
    settings.put("execution.checkpointing.storage", "filesystem");
    settings.put("execution.checkpointing.create-subdir", "false");
    settings.put("execution.checkpointing.incremental", "true");
    settings.put("execution.checkpointing.num-retained", Integer.toString(Checkpoints.RETAINED));
    settings.put(
        "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    if (restoreFrom != null) {
      settings.put("execution.state-recovery.path", restoreFrom.toUri().toString());
    }
    return settings;
  }
}
