package io.milena.connect.worker;

import io.milena.connect.copy.source.SourceGauge;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.PipelineStatus.Part;
import io.milena.connect.worker.WorkerLogs.Origin;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.runtime.AbstractStatus;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorType;
import org.apache.kafka.connect.storage.StatusBackingStore;
import org.apache.kafka.connect.util.ConnectorTaskId;

/**
 * Periodically checks all pipelines. Each worker supervises only the connectors and tasks that it
 * runs, so nothing is restarted twice and no particular worker is required.
 */
final class Supervisor {

  private static final int TOPICS_MAX = 20;
  private static final int COUNT_WAIT_MS = 1_000;

  private final DryRunContext worker;
  private final Herder herder;
  private final TaskErrorAppender taskErrors;
  private final SkippedRecords skipped;
  private final PipelineProbes probes;
  private final Map<Origin, TaskMonitor> watches = new HashMap<>();

  Supervisor(
      DryRunContext worker,
      TaskErrorAppender taskErrors,
      SkippedRecords skipped,
      PipelineProbes probes) {
    this.probes = probes;
    this.skipped = skipped;
    this.worker = worker;
    this.herder = worker.herder();
    this.taskErrors = taskErrors;
  }

  /**
   * Performs the restarts that are due and returns the status of all pipelines. This method is not
   * thread-safe.
   *
   * @param rejected the errors of files that were not applied, by pipeline name
   */
  List<PipelineStatus> round(Map<String, String> rejected) {
    Map<String, ConnectorInfo> connectors = new TreeMap<>();
    herder.connectors().forEach(name -> connectors.computeIfAbsent(name, herder::connectorInfo));
    watches.keySet().removeIf(origin -> !connectors.containsKey(origin.pipeline()));
    taskErrors.retain(connectors.keySet());
    skipped.update(connectors.keySet());
    Map<String, Long> letters =
        count(
            connectors.values().stream()
                .map(Supervisor::deadLetterTopic)
                .filter(topic -> !topic.isEmpty())
                .collect(Collectors.toSet()));
    Map<String, PipelineStatus> all = new TreeMap<>();
    connectors.forEach((name, connector) -> all.put(name, status(connector, letters)));
    rejected.forEach((name, fault) -> {
      PipelineStatus status = all.getOrDefault(name, PipelineStatus.named(name));
      Part file =
          new Part(
              "file",
              worker.id(),
              PipelineStatus.State.REJECTED,
              0,
              0,
              fault
                  + (all.containsKey(name)
                      ? " (the previous configuration is still running)"
                      : ""));
      all.put(name, status.with(Stream.concat(status.parts().stream(), Stream.of(file)).toList()));
    });
    return List.copyOf(all.values());
  }

  private PipelineStatus status(ConnectorInfo connector, Map<String, Long> letters) {
    String name = connector.name();
    List<Part> parts = new ArrayList<>();
    StatusBackingStore store = herder.statusBackingStore();
    Optional.ofNullable(store.get(name))
        .ifPresent(status -> parts.add(part(new Origin(name, Origin.CONNECTOR), status)));
    for (ConnectorTaskId task : connector.tasks()) {
      Optional.ofNullable(store.get(task))
          .ifPresent(status -> parts.add(part(new Origin(name, task.task()), status)));
    }
    probes
        .stall(name)
        .filter(_ -> parts.stream().allMatch(part -> part.state() == PipelineStatus.State.RUNNING))
        .ifPresent(cause ->
            parts.add(new Part("topics", worker.id(), PipelineStatus.State.WAITING, 0, 0, cause)));
    List<String> topics =
        herder.connectorActiveTopics(name).topics().stream()
            .filter(topic -> !topic.startsWith(ExactCopy.HEARTBEATS))
            .sorted()
            .limit(TOPICS_MAX)
            .toList();
    long deadLetters = letters.getOrDefault(deadLetterTopic(connector), 0L);
    return new PipelineStatus(
        name,
        connector.type().toString(),
        KnownConnector.simpleName(connector.config().getOrDefault(Pipeline.CONNECTOR, "")),
        topics,
        deadLetterTopic(connector),
        deadLetters,
        skipped.of(name),
        withLoss(
            connector,
            note(connector, topics.isEmpty() && deadLetters == 0 && skipped.of(name).isEmpty())),
        parts,
        probes.of(connector));
  }

  /** Prefixes a note with a warning if skipped records are not in a dead-letter topic. */
  private String withLoss(ConnectorInfo connector, String note) {
    if (skipped.of(connector.name()).isEmpty()) {
      return note;
    }
    List<String> notes = new ArrayList<>();
    boolean ignoresTombstones =
        "ignore".equalsIgnoreCase(connector.config().get("behavior.on.null.values"));
    if (ignoresTombstones) {
      notes.add(
          "behavior.on.null.values = ignore skips tombstones, and they do not become dead letters");
    }
    if (deadLetterTopic(connector).isEmpty()
        && (!ignoresTombstones
            || "all".equalsIgnoreCase(connector.config().get("errors.tolerance")))) {
      notes.add(
          "records were skipped because of errors.tolerance = all, and are not in a dead-letter topic: 'bin/milena connect logs %s' lists them"
              .formatted(connector.name()));
    }
    if (!note.isEmpty()) {
      notes.add(note);
    }
    return String.join("; ", notes);
  }

  private String note(ConnectorInfo connector, boolean hasSeenNothing) {
    Map<String, String> settings = connector.config();
    if (!AppliedSettings.isAsApplied(settings)) {
      return "created or changed through the REST API or the console: 'bin/milena connect apply"
          + " FILE --dry-run' shows how it differs from a file";
    }
    String uncopied = settings.get(AppliedSettings.UNCOPIED_TABLES);
    if (uncopied != null) {
      return AppliedSettings.uncopiedNote(connector.name(), uncopied);
    }
    String activity = probes.gauge(connector.name()).map(SourceGauge::activity).orElse("");
    if (!activity.isEmpty()) {
      return activity;
    }
    return hasSeenNothing && connector.type() == ConnectorType.SINK
        ? "no records received from %s yet"
            .formatted(settings.getOrDefault("topics", settings.get("topics.regex")))
        : "";
  }

  private Part part(Origin origin, AbstractStatus<?> status) {
    if (!status.workerId().equals(worker.id())) {
      watches.remove(origin);
      return TaskMonitor.plain(origin, status);
    }
    long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    return watches
        .computeIfAbsent(origin, _ -> new TaskMonitor(herder, taskErrors, origin, nowMs))
        .poll(status, probes.gauge(origin.pipeline()), nowMs);
  }

  private static String deadLetterTopic(ConnectorInfo connector) {
    return Objects.toString(connector.config().get(ConnectorSettings.DEAD_LETTERS), "");
  }

  /**
   * Counts the records in dead-letter topics, which Connect creates with one partition. A topic
   * whose offsets are unavailable counts as empty.
   */
  private Map<String, Long> count(Set<String> topics) {
    Map<String, CompletableFuture<Long>> requests = new HashMap<>();
    for (String topic : topics) {
      requests.put(
          topic,
          offset(topic, OffsetSpec.latest())
              .thenCombine(
                  offset(topic, OffsetSpec.earliest()), (end, start) -> Math.max(0, end - start))
              .exceptionally(_ -> 0L));
    }
    return requests.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().join()));
  }

  private CompletableFuture<Long> offset(String topic, OffsetSpec spec) {
    TopicPartition partition = new TopicPartition(topic, 0);
    return worker
        .admin()
        .listOffsets(Map.of(partition, spec), new ListOffsetsOptions().timeoutMs(COUNT_WAIT_MS))
        .partitionResult(partition)
        .toCompletionStage()
        .thenApply(ListOffsetsResult.ListOffsetsResultInfo::offset)
        .toCompletableFuture();
  }
}
