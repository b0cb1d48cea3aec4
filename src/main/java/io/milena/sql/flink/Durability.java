package io.milena.sql.flink;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints and the delivery guarantee of a persistent query.
 *
 * @param directory the directory for the checkpoints of this run
 * @param restoreFrom the checkpoint or savepoint to begin with, or null for the first run
 * @param transactions the settings for exactly-once delivery, or null for at-least-once delivery
 */
public record Durability(
    Path directory,
    @Nullable Path restoreFrom,
    Duration interval,
    @Nullable Transactions transactions) {

  /** The older checkpoints replace those whose transactions have expired. */
  public static final int RETAINED_CHECKPOINTS = 3;

  /** The transactions of a sink. The prefix must be the same in every run of a query. */
  public record Transactions(String idPrefix, Duration timeout) {}

  Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    settings.put("execution.checkpointing.interval", interval.toMillis() + " ms");
    settings.put("execution.checkpointing.dir", directory.toUri().toString());
    settings.put("execution.checkpointing.create-subdir", "false");
    settings.put("execution.checkpointing.incremental", "true");
    settings.put("execution.checkpointing.num-retained", Integer.toString(RETAINED_CHECKPOINTS));
    settings.put(
        "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    if (restoreFrom != null) {
      settings.put("execution.state-recovery.path", restoreFrom.toUri().toString());
    }
    return settings;
  }
}
