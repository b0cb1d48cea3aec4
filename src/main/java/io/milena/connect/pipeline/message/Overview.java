package io.milena.connect.pipeline.message;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.Ranges;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.PipelineStatus.Part;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;

/**
 * The status of a worker group, assembled from the workers' reports.
 *
 * @param workers the latest report of each live worker, the most recent last
 * @param unattended the pipelines of a group that has no live worker
 */
public record Overview(List<WorkerReport> workers, List<PipelineStatus> unattended) {

  /** Returns the overview of a group whose pipelines wait for a worker to be started. */
  public static Overview withoutWorkers(WorkerGroup group, Collection<String> pipelines) {
    Part waiting =
        new Part("connector", "", PipelineStatus.State.WAITING, 0, 0, group.noWorkerMessage());
    return new Overview(
        List.of(),
        pipelines.stream().map(name -> PipelineStatus.named(name).with(List.of(waiting))).toList());
  }

  /**
   * Builds an overview from the reports of the last {@link WorkerReport#LIFETIME}, in offset order.
   */
  public static Overview of(List<WorkerReport> reports) {
    SequencedMap<String, WorkerReport> last = new LinkedHashMap<>();
    reports.forEach(report -> last.putLast(report.worker(), report));
    return new Overview(
        last.values().stream().filter(report -> !report.leaving()).toList(), List.of());
  }

  /** Reads the recent reports. The consumer is reassigned to the reports topic. */
  public static Overview read(
      KafkaConsumer<byte[], byte[]> consumer, WorkerGroup group, long nowMs) {
    TopicPartition partition = group.reports();
    List<WorkerReport> reports = new ArrayList<>();
    if (consumer.partitionsFor(partition.topic()).isEmpty()) {
      return of(reports);
    }
    long sinceMs = nowMs - WorkerReport.LIFETIME.toMillis();
    OffsetAndTimestamp first = consumer.offsetsForTimes(Map.of(partition, sinceMs)).get(partition);
    if (first != null) {
      long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
      Ranges.read(
          consumer,
          partition,
          first.offset(),
          end,
          record -> Messages.read(record.value(), WorkerReport.class).ifPresent(reports::add));
    }
    return of(reports);
  }

  /** Returns whether the worker with the given ID is alive. */
  public boolean has(String worker) {
    return workers.stream().anyMatch(report -> report.worker().equals(worker));
  }

  /** Returns the worker IDs and the pipelines as JSON for scripts. */
  public ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.set(
        "workers", Messages.tree(workers.stream().map(WorkerReport::worker).sorted().toList()));
    return json.set("pipelines", Messages.tree(pipelines()));
  }

  /**
   * Returns the worker to send a request to: the one that reported last, which is the most likely
   * to be alive.
   */
  public Optional<String> workerForRequests() {
    return workers.isEmpty() ? Optional.empty() : Optional.of(workers.getLast().worker());
  }

  /**
   * Returns all pipelines sorted by name. The status of each connector and task comes from the
   * worker that runs it.
   */
  public List<PipelineStatus> pipelines() {
    if (workers.isEmpty()) {
      return unattended;
    }
    Map<String, PipelineStatus> newest = new TreeMap<>();
    Map<String, Map<String, Part>> parts = new HashMap<>();
    for (WorkerReport report : workers) {
      for (PipelineStatus pipeline : report.pipelines()) {
        newest.merge(pipeline.name(), pipeline, (earlier, later) -> later.mergedWith(earlier));
        Map<String, Part> known = parts.computeIfAbsent(pipeline.name(), _ -> new TreeMap<>());
        for (Part part : pipeline.parts()) {
          if (part.worker().equals(report.worker())) {
            known.put(part.name(), part);
          } else {
            known.putIfAbsent(part.name(), withWorkerLiveness(part));
          }
        }
      }
    }
    return newest.values().stream()
        .map(each -> each.with(List.copyOf(parts.getOrDefault(each.name(), Map.of()).values())))
        .toList();
  }

  /**
   * Corrects a status that another worker reported. Connect continues to report the tasks of a dead
   * worker as running.
   */
  private Part withWorkerLiveness(Part part) {
    return has(part.worker())
        ? part
        : new Part(
            part.name(),
            part.worker(),
            PipelineStatus.State.WAITING,
            0,
            0,
            "worker %s has stopped reporting: waiting for another worker to take over"
                .formatted(part.worker()));
  }
}
