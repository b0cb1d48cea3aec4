package io.milena.connect.http;

import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.http.metrics.RefreshedCollector;
import io.milena.http.metrics.Samples;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Collects the state of all pipelines. Every node reports the same values.
 *
 * @param reading updates what {@code groups} supplies
 */
public record PipelineCollector(
    Supplier<CompletionStage<?>> reading, Supplier<Map<WorkerGroup, Overview>> groups)
    implements RefreshedCollector {

  @Override
  public CompletionStage<?> refresh() {
    return reading.get();
  }

  @Override
  public MetricSnapshots collect() {
    Samples workers = new Samples("milena_connect_workers", "Running workers of a Connect group");
    Samples states =
        new Samples(
            "milena_pipeline_state",
            "1 for the state that a pipeline is in; it is waiting if no worker is running");
    Samples skipped =
        new Samples(
            "milena_pipeline_skipped_records",
            "Records that a pipeline has skipped since it was created, including dead letters");
    Samples letters =
        new Samples("milena_pipeline_dead_letters", "Records in a pipeline's dead-letter topic");
    Samples delays =
        new Samples(
            "milena_pipeline_delay_seconds",
            "How far a Debezium source is behind its database, or a sink behind its topics");
    Samples retained =
        new Samples(
            "milena_pipeline_slot_retained_bytes",
            "Log that PostgreSQL retains for the replication slot of a source");
    groups
        .get()
        .forEach((group, overview) -> {
          workers.add(overview.workers().size(), Labels.of("group", group.name()));
          for (PipelineStatus pipeline : overview.pipelines()) {
            Labels labels = Labels.of("group", group.name(), "pipeline", pipeline.name());
            for (PipelineStatus.State state : PipelineStatus.State.values()) {
              states.add(
                  state == pipeline.state(),
                  labels.add("state", state.name().toLowerCase(Locale.ROOT)));
            }
            if (!overview.workers().isEmpty()) {
              skipped.add(pipeline.skipped(), labels);
              letters.add(pipeline.deadLetters(), labels);
            }
            if (pipeline.health().delaySeconds() >= 0) {
              delays.add(pipeline.health().delaySeconds(), labels);
            }
            if (pipeline.health().slotRetainedBytes() >= 0) {
              retained.add(pipeline.health().slotRetainedBytes(), labels);
            }
          }
        });
    return MetricSnapshots.of(
        workers.gauge(),
        states.gauge(),
        skipped.counter(),
        letters.gauge(),
        delays.gauge(),
        retained.gauge());
  }
}
