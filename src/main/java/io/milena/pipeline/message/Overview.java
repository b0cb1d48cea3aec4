package io.milena.pipeline.message;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.pipeline.WorkerGroup;
import io.milena.pipeline.message.PipelineStatus.Part;
import java.util.ArrayList;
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
 * A group of workers, put together from what each has said.
 *
 * @param workers the last report of each that is there, the newest last
 */
public record Overview(List<WorkerReport> workers) {

  /** From the reports of the last {@link WorkerReport#LIFETIME}, in the order of their topic. */
  public static Overview of(List<WorkerReport> reports) {
    SequencedMap<String, WorkerReport> last = new LinkedHashMap<>();
    reports.forEach(report -> last.putLast(report.worker(), report));
    return new Overview(last.values().stream().filter(report -> !report.leaving()).toList());
  }

  /** Reads those reports with a consumer, which is assigned to their topic for that. */
  public static Overview read(KafkaConsumer<byte[], byte[]> consumer, WorkerGroup group) {
    TopicPartition partition = group.reports();
    List<WorkerReport> reports = new ArrayList<>();
    if (consumer.partitionsFor(partition.topic()).isEmpty()) {
      return of(reports);
    }
    long sinceMs = System.currentTimeMillis() - WorkerReport.LIFETIME.toMillis();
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

  /** Whether the worker of this id is there. */
  public boolean has(String worker) {
    return workers.stream().anyMatch(report -> report.worker().equals(worker));
  }

  /** The workers' ids and the pipelines, for scripts. */
  public ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.set(
        "workers", Messages.tree(workers.stream().map(WorkerReport::worker).sorted().toList()));
    return json.set("pipelines", Messages.tree(pipelines()));
  }

  /** Whom to ask: the one that spoke last is the least likely to be gone. */
  public Optional<String> workerToAsk() {
    return workers.isEmpty() ? Optional.empty() : Optional.of(workers.getLast().worker());
  }

  /** All pipelines by their names, each part as the worker tells it that runs it. */
  public List<PipelineStatus> pipelines() {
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
            known.putIfAbsent(part.name(), hearsay(part));
          }
        }
      }
    }
    return newest.values().stream()
        .map(each -> each.with(List.copyOf(parts.getOrDefault(each.name(), Map.of()).values())))
        .toList();
  }

  /** Connect goes on calling the tasks of a dead worker running. */
  private Part hearsay(Part part) {
    return has(part.worker())
        ? part
        : new Part(
            part.name(),
            part.worker(),
            PipelineStatus.State.WAITING,
            0,
            0,
            "worker %s is gone: another takes over".formatted(part.worker()));
  }
}
