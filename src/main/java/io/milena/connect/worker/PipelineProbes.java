package io.milena.connect.worker;

import io.milena.connect.copy.Databases;
import io.milena.connect.copy.sink.Backlog;
import io.milena.connect.copy.source.PostgresSlot;
import io.milena.connect.copy.source.SourceGauge;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.message.PipelineHealth;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.ConnectorStatus;
import org.apache.kafka.connect.runtime.TaskStatus;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorType;
import org.apache.kafka.connect.util.ConnectorTaskId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures what the state of a pipeline does not show: its delay, the log that its slot retains,
 * and whether its topics still have their rows. The probes wait for other systems, so they run
 * beside the reports, and continue while a pipeline is paused or has failed.
 */
final class PipelineProbes {

  static final Duration INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(PipelineProbes.class);
  private static final long UNKNOWN = -1;

  private final DryRunContext worker;
  private final Map<String, SourceGauge> gauges;
  private final Map<String, SinkState> sinks = new ConcurrentHashMap<>();
  private final Map<String, DeletedTopics> deletedTopics = new ConcurrentHashMap<>();
  private final Map<String, Long> retainedBytes = new ConcurrentHashMap<>();
  private final Map<String, List<String>> expiringTopics = new ConcurrentHashMap<>();

  /** The backlog for each sink's settings. Only the thread that probes topics uses them. */
  private final Map<Map<String, String>, Backlog> backlogs = new HashMap<>();

  /**
   * @param topics the sink's topics that have had records
   * @param transactions the positions of the open transactions that the sink has reached
   * @param obstacle one of those that the previous probe has found too
   */
  private record SinkState(
      long delayMs, Set<String> topics, List<String> transactions, Optional<String> obstacle) {}

  private interface Probe<T> {
    Optional<T> of(Map<String, String> settings)
        throws SQLException, ExecutionException, InterruptedException;
  }

  PipelineProbes(DryRunContext worker, Map<String, SourceGauge> gauges) {
    this.worker = worker;
    this.gauges = gauges;
  }

  /** Returns the gauge of a Debezium source whose task has run on this worker. */
  Optional<SourceGauge> gauge(String pipeline) {
    return Optional.ofNullable(gauges.get(pipeline));
  }

  /** Returns what this worker knows about a pipeline. */
  PipelineHealth of(ConnectorInfo connector) {
    String name = connector.name();
    ConnectorTaskId id = new ConnectorTaskId(name, 0);
    TaskStatus task = worker.herder().statusBackingStore().get(id);
    // While a task is starting here, its status still names the previous worker.
    if (task != null
        && !task.workerId().equals(worker.id())
        && !worker.runtime().worker().taskIds().contains(id)) {
      gauges.remove(name);
    }
    long delayMs =
        gauge(name)
            .map(gauge -> gauge.delayMs(System.currentTimeMillis()))
            .or(() -> Optional.ofNullable(sinks.get(name)).map(SinkState::delayMs))
            .orElse(UNKNOWN);
    Stream<String> expiring =
        expiringTopics.getOrDefault(name, List.of()).stream()
            .limit(3)
            .map(topic ->
                "the rows in %1$s expire: run 'bin/milena topics alter %1$s --config cleanup.policy=compact', and then 'bin/milena connect verify %2$s --repair'"
                    .formatted(topic, name));
    return new PipelineHealth(
        delayMs < 0 ? UNKNOWN : Math.round(delayMs / 1_000.0),
        retainedBytes.getOrDefault(name, UNKNOWN),
        Stream.of(
                ExactCopy.warning(connector.config()).stream(),
                gauge(name).stream().flatMap(gauge -> gauge.warnings().stream()),
                deletedTopics
                    .getOrDefault(name, DeletedTopics.NONE)
                    .warnings(connector.config())
                    .stream(),
                expiring)
            .flatMap(each -> each)
            .toList());
  }

  /** Returns why a sink that runs on this worker cannot read any further, if it cannot. */
  Optional<String> stall(String pipeline) {
    SinkState sink = sinks.get(pipeline);
    if (sink == null) {
      return Optional.empty();
    }
    return sink.topics.isEmpty()
            && !deletedTopics.getOrDefault(pipeline, DeletedTopics.NONE).missing().isEmpty()
        ? Optional.of("it has no topic to read")
        : sink.obstacle.map(
            "a query or producer has left a transaction open at %s: start it if it has stopped"
                ::formatted);
  }

  void probeTopics() throws InterruptedException {
    gauges.keySet().retainAll(worker.herder().connectors());
    Set<Map<String, String>> unused = new HashSet<>(backlogs.keySet());
    probe(
        sinks,
        settings -> {
          if (!runsConnector(settings)
              || worker.herder().connectorInfo(settings.get("name")).type() != ConnectorType.SINK) {
            return Optional.empty();
          }
          unused.remove(settings);
          return Optional.of(sinkState(settings));
        });
    unused.forEach(settings -> Utils.closeQuietly(backlogs.remove(settings), "a backlog"));
    if (sinks.isEmpty() && gauges.isEmpty()) {
      deletedTopics.clear();
    } else {
      Map<String, String> existing = KnownTopics.existing(worker.admin());
      probe(deletedTopics, settings -> deletedTopics(settings, existing));
    }
    probe(expiringTopics, this::expiringTopics);
  }

  void probeSlots() throws InterruptedException {
    probe(retainedBytes, this::retainedBytes);
  }

  private <T> void probe(Map<String, T> results, Probe<T> probe) throws InterruptedException {
    List<String> names = List.copyOf(worker.herder().connectors());
    results.keySet().retainAll(names);
    for (String name : names) {
      Optional<T> result = Optional.empty();
      try {
        Map<String, String> settings = worker.runtime().resolved(name);
        result = settings.isEmpty() ? result : probe.of(settings);
      } catch (SQLException | ExecutionException | RuntimeException failure) {
        // The pipeline reports the same failure itself.
        LOG.debug("Cannot probe {}", name, failure);
      }
      result.ifPresentOrElse(value -> results.put(name, value), () -> results.remove(name));
    }
  }

  private boolean runsConnector(Map<String, String> settings) {
    ConnectorStatus status = worker.herder().statusBackingStore().get(settings.get("name"));
    return status != null && status.workerId().equals(worker.id());
  }

  private SinkState sinkState(Map<String, String> settings) {
    Backlog.View backlog =
        backlogs.computeIfAbsent(settings, _ -> new Backlog(worker.runtime(), settings)).read();
    List<String> transactions =
        backlog.hidden().stream()
            .map(each ->
                "offset %d of %s-%d".formatted(each.offset(), each.topic(), each.partition()))
            .toList();
    SinkState earlier = sinks.get(settings.get("name"));
    return new SinkState(
        Stream.concat(backlog.first().stream(), backlog.hidden().stream())
            .filter(record -> record.timestamp() >= 0)
            .map(record -> System.currentTimeMillis() - record.timestamp())
            .reduce(0L, Math::max),
        backlog.topics(),
        transactions,
        transactions.stream()
            .filter(each -> earlier != null && earlier.transactions.contains(each))
            .findFirst());
  }

  private Optional<DeletedTopics> deletedTopics(
      Map<String, String> settings, Map<String, String> ofOwnCluster) throws InterruptedException {
    String name = settings.getOrDefault("name", "");
    Optional<Set<String>> used =
        Optional.ofNullable(sinks.get(name))
            .map(SinkState::topics)
            .or(() -> gauge(name).map(gauge -> Set.copyOf(gauge.tableTopics())));
    if (used.isEmpty()) {
      return Optional.empty();
    }
    KnownTopics known = new KnownTopics(worker.runtime(), name);
    if (worker.runtime().connection(settings).equals(worker.client())) {
      return Optional.of(known.update(settings, used.get(), ofOwnCluster));
    }
    try (Admin admin = worker.runtime().admin(settings)) {
      return Optional.of(known.update(settings, used.get(), KnownTopics.existing(admin)));
    }
  }

  private Optional<List<String>> expiringTopics(Map<String, String> settings)
      throws ExecutionException, InterruptedException {
    List<ConfigResource> topics =
        gauge(settings.getOrDefault("name", "")).stream()
            .flatMap(gauge -> gauge.tableTopics().stream())
            .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
            .toList();
    return Optional.of(
        worker.admin().describeConfigs(topics).all().get().entrySet().stream()
            .filter(topic ->
                topic.getValue().get("cleanup.policy").value().contains("delete")
                    && !topic.getValue().get("retention.ms").value().equals("-1"))
            .map(topic -> topic.getKey().name())
            .sorted()
            .toList());
  }

  private Optional<Long> retainedBytes(Map<String, String> settings) throws SQLException {
    String slot = PostgresObjects.usedBy(settings).slot();
    if (slot.isEmpty() || !runsConnector(settings)) {
      return Optional.empty();
    }
    try (Connection database = Databases.ofSource(settings, worker.runtime().loader(settings))) {
      return Optional.of(PostgresSlot.retainedBytes(database, slot));
    }
  }
}
