package io.milena.connect.http;

import io.milena.broker.monitor.Finding;
import io.milena.common.Durations;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.port.HttpServices;
import io.milena.metadata.image.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;

/** Keeps a recent overview of every worker group, for findings and metrics. */
public final class PipelineDiagnosis {

  private static final int GROUPS_MAX = 16;
  private static final long WAIT_MS = 1_000;

  private final WorkerCalls workers;
  private final KafkaApis apis;
  private final HttpNode node;
  private CompletableFuture<?> pending = CompletableFuture.completedFuture(null);
  private volatile Map<WorkerGroup, Overview> known = Map.of();
  private long requestedNanos;

  public PipelineDiagnosis(HttpServices http) {
    workers = new WorkerCalls(http);
    apis = http.apis();
    node = http.node();
    requestedNanos = node.clock().monotonicNanos() - WorkerReport.INTERVAL.toNanos();
  }

  /** Returns the worker group that stores its state in a topic, if there is one. */
  public static Optional<WorkerGroup> ownerOf(String topic, MetadataImage image) {
    // The names alone could be those of an application's topics.
    return WorkerGroup.ofTopic(topic)
        .filter(group ->
            Stream.of(group.reports(), group.requests())
                .allMatch(each ->
                    "LogAppendTime"
                        .equals(
                            image
                                .overrides(
                                    new ConfigResource(ConfigResource.Type.TOPIC, each.topic()))
                                .get("message.timestamp.type"))));
  }

  /**
   * Returns the findings, or the previous ones if the workers' reports cannot be read within a
   * second.
   */
  public List<Finding> findings() {
    var _ = refreshed().join();
    return known.entrySet().stream()
        .flatMap(each -> new PipelineFindings(each.getKey()).of(each.getValue()).stream())
        .toList();
  }

  /** Returns a collector of the pipelines' metrics. */
  public PipelineCollector collector() {
    return new PipelineCollector(this::refreshed, () -> known);
  }

  private CompletableFuture<Boolean> refreshed() {
    return node.clock()
        .completeOnTimeout(refresh().thenApply(_ -> true), false, Durations.ofMillis(WAIT_MS));
  }

  private synchronized CompletableFuture<?> refresh() {
    long nowNanos = node.clock().monotonicNanos();
    if (pending.isDone() && nowNanos - requestedNanos >= WorkerReport.INTERVAL.toNanos()) {
      requestedNanos = nowNanos;
      MetadataImage image = node.metadata().image();
      Map<WorkerGroup, Overview> read = new ConcurrentHashMap<>();
      pending =
          CompletableFuture.allOf(
                  image.topicsByName().keySet().stream()
                      .flatMap(topic -> ownerOf(topic, image).stream())
                      .distinct()
                      .limit(GROUPS_MAX)
                      .map(group ->
                          workers
                              .overview(apis, group)
                              .thenAccept(overview -> read.put(group, overview))
                              // A partition that cannot be read has its own finding.
                              .exceptionally(_ -> null)
                              .toCompletableFuture())
                      .toArray(CompletableFuture[]::new))
              .thenRun(() -> known = read);
    }
    return pending;
  }
}
