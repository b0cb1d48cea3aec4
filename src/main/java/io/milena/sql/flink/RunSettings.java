package io.milena.sql.flink;

import io.milena.sql.recovery.RunDirectory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints and the delivery guarantee of a persistent query.
 *
 * @param name the name under which Flink lists the job
 * @param topic receives the records of the sink. It is another topic during a rebuild
 * @param run the directory for the checkpoints of this run
 * @param parallelism the most tasks that a stage may have
 * @param partitions the number of partitions of each source, by topic
 * @param ofCluster the settings for Flink that depend on where the job runs
 * @param transactions the settings for exactly-once delivery, or null for at-least-once delivery
 */
public record RunSettings(
    String name,
    String topic,
    RunDirectory run,
    int parallelism,
    Map<String, Integer> partitions,
    Map<String, String> ofCluster,
    Duration interval,
    @Nullable Transactions transactions) {

  /** The transactions of a sink. The prefix must be the same in every run of a query. */
  public record Transactions(String idPrefix, Duration timeout) {}

  Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    settings.put("pipeline.name", name);
    settings.put("execution.checkpointing.interval", interval.toMillis() + " ms");
    settings.put("execution.checkpointing.dir", run.path().url());
    settings.put("execution.checkpointing.storage", "filesystem");
    settings.put("execution.checkpointing.create-subdir", "false");
    settings.put("execution.checkpointing.incremental", "true");

    settings.put(
        "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    settings.putAll(ofCluster);
    return settings;
  }
}
