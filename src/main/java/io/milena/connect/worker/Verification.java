package io.milena.connect.worker;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.copy.sink.Backlog;
import io.milena.connect.copy.source.UnloggedChanges;
import io.milena.connect.copy.verify.SinkComparison;
import io.milena.connect.copy.verify.SourceComparison;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.message.Comparison;
import io.milena.connect.pipeline.message.WorkerRequest;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.AbstractStatus;
import org.apache.kafka.connect.runtime.TaskStatus;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorOffset;
import org.apache.kafka.connect.runtime.rest.errors.ConnectRestException;
import org.apache.kafka.connect.util.ConnectorTaskId;

/**
 * Compares a source's tables with their topics, and topics with the tables of the JDBC sinks that
 * read them. A repair copies the differing tables again, and makes a differing sink start over.
 */
final class Verification {

  private static final Duration PAUSE = Duration.ofMillis(500);

  /** A repair is given up if the source's task has not been running for this long. */
  private static final Duration TASK_WAIT = Duration.ofSeconds(60);

  private final DryRunContext worker;
  private final WorkerRuntime runtime;
  private final Connectors connectors;
  private final boolean repairs;

  /** The topics that were compared with their tables, and whether they are equal. */
  private final Map<String, Boolean> compared = new HashMap<>();

  Verification(DryRunContext worker, Connectors connectors, boolean repairs) {
    this.worker = worker;
    this.connectors = connectors;
    this.repairs = repairs;
    runtime = worker.runtime();
  }

  List<Comparison> of(String name) throws InterruptedException {
    try {
      if (ExactCopy.isJdbcSink(connectors.running(name))) {
        return ofSink(name);
      }
      if (!ExactCopy.isTableSource(connectors.running(name))) {
        throw new ConnectRestException(
            409,
            "%s cannot be verified: name a source for PostgreSQL, MySQL or MariaDB, or a jdbc sink"
                .formatted(name));
      }
      List<Comparison> results = new ArrayList<>(ofSource(name));
      if (results.stream().noneMatch(each -> each.outcome() == Comparison.Outcome.DIFFERENT)) {
        new KnownTopics(runtime, name).clear();
      }
      results.forEach(
          result -> compared.merge(result.copy(), result.isEqual(), Boolean::logicalAnd));
      for (String other : new TreeSet<>(worker.herder().connectors())) {
        if (ExactCopy.isJdbcSink(connectors.running(other))
            && compared.keySet().stream().anyMatch(Backlog.isReadBy(runtime.resolved(other)))) {
          results.addAll(ofSink(other));
        }
      }
      return results;
    } catch (SQLException | ExecutionException | TimeoutException failure) {
      throw new ConnectException(failure);
    }
  }

  private List<Comparison> ofSource(String name)
      throws InterruptedException, ExecutionException, TimeoutException {
    Map<String, String> settings = runtime.resolved(name);
    try (LoaderSwap _ = worker.herder().plugins().withClassLoader(runtime.loader(settings))) {
      SourceComparison comparison = new SourceComparison(runtime, settings);
      List<Comparison> results = comparison.run();
      Set<String> tables = new TreeSet<>(comparison.differingTables());
      if (repairs) {
        // The warning about a dropped table must also end if it has left no rows.
        offsets(name).stream()
            .filter(each -> UnloggedChanges.PARTITION.equals(each.partition()))
            .forEach(each -> tables.addAll(new UnloggedChanges(each.offset()).missing()));
      }
      if (!repairs || tables.isEmpty()) {
        return results;
      }
      String obstacle =
          ExactCopy.copiesTables(settings)
              ? copyAgain(name, tables)
              : "set %s = true in %s to repair it".formatted(ExactCopy.ENABLED, name);
      return afterRepair(
          results,
          obstacle.isEmpty() ? new SourceComparison(runtime, settings).run() : results,
          obstacle);
    }
  }

  /** Returns an empty string once the source has copied the tables, or else why it has not. */
  private String copyAgain(String name, Set<String> tables)
      throws InterruptedException, ExecutionException, TimeoutException {
    String id = Uuid.randomUuid().toString();
    Map<String, String> stored = new HashMap<>(connectors.running(name));
    ExactCopy.request(stored, tables, id);
    connectors.configure(name, stored);
    long deadlineNanos = System.nanoTime() + WorkerRequest.Action.REPAIR.timeout().toNanos();
    for (long runningNanos = System.nanoTime();
        System.nanoTime() - runningNanos < TASK_WAIT.toNanos()
            && System.nanoTime() - deadlineNanos < 0;
        Thread.sleep(PAUSE)) {
      if (offsets(name).stream().anyMatch(each -> Map.of("id", id).equals(each.offset()))) {
        return "";
      }
      TaskStatus task = worker.herder().statusBackingStore().get(new ConnectorTaskId(name, 0));
      if (task != null && task.state() == AbstractStatus.State.FAILED) {
        break;
      }
      if (task != null && task.state() == AbstractStatus.State.RUNNING) {
        runningNanos = System.nanoTime();
      }
    }
    return "%s copies the table again once it is running".formatted(name);
  }

  private List<ConnectorOffset> offsets(String name)
      throws InterruptedException, ExecutionException, TimeoutException {
    return runtime
        .offsets(name, runtime.resolved(name))
        .get(TASK_WAIT.toSeconds(), TimeUnit.SECONDS)
        .offsets();
  }

  private List<Comparison> ofSink(String name)
      throws SQLException, InterruptedException, ExecutionException {
    List<Comparison> results = compareSink(name);
    KnownTopics known = new KnownTopics(runtime, name);
    if (results.stream().allMatch(Comparison::isEqual)) {
      known.forget(topic ->
          results.stream().anyMatch(each -> List.of(each.source().split(", ")).contains(topic)));
    }
    Map<String, String> settings = runtime.resolved(name);
    try (Admin admin = runtime.admin(settings)) {
      List<Comparison> all = new ArrayList<>(results);
      for (String topic :
          known.update(settings, List.of(), KnownTopics.existing(admin)).missing()) {
        all.add(
            Comparison.unknown(topic, name, "the topic was deleted, and the sink keeps its rows"));
      }
      return all;
    }
  }

  private List<Comparison> compareSink(String name)
      throws SQLException, InterruptedException, ExecutionException {
    Map<String, String> settings = runtime.resolved(name);
    try (LoaderSwap _ = worker.herder().plugins().withClassLoader(runtime.loader(settings));
        SinkComparison comparison = new SinkComparison(runtime, settings)) {
      List<Comparison> results = comparison.run();
      if (!repairs || results.stream().noneMatch(Comparison::needsRepair)) {
        return results;
      }
      String obstacle = obstacle(settings, results);
      if (!obstacle.isEmpty()) {
        return afterRepair(results, results, obstacle);
      }
      comparison.deleteExtraRows();
      // This also restores a row that the sink wrote between the comparison and its deletion.
      connectors.reset(name);
      try (SinkComparison again = new SinkComparison(runtime, settings)) {
        return afterRepair(results, again.run(), "");
      }
    }
  }

  /** Returns why a repair of a sink could destroy rows that are right; empty if it cannot. */
  private String obstacle(Map<String, String> sink, List<Comparison> results)
      throws ExecutionException, InterruptedException {
    if (!"upsert".equalsIgnoreCase(sink.get("insert.mode"))) {
      return "a repair requires insert.mode = upsert";
    }
    if (results.stream().anyMatch(each -> each.outcome() == Comparison.Outcome.UNKNOWN)) {
      return "the sink is not repaired while some of its records cannot be compared";
    }
    Predicate<String> isRead = Backlog.isReadBy(sink);
    if (compared.entrySet().stream()
        .anyMatch(topic -> isRead.test(topic.getKey()) && !topic.getValue())) {
      return "the sink is not repaired while its topic differs from the source";
    }
    if (results.stream().allMatch(each -> each.extra() == 0)) {
      return "";
    }
    for (String other : worker.herder().connectors()) {
      Map<String, String> settings = runtime.resolved(other);
      String table = sink.getOrDefault("collection.name.format", "${topic}");
      if (!other.equals(sink.get("name"))
          && !table.contains("${")
          && table.equals(settings.get("collection.name.format"))
          && Objects.equals(sink.get("connection.url"), settings.get("connection.url"))) {
        return "no rows are deleted, because %s writes to the same table".formatted(other);
      }
    }
    return expiredTopic(sink, isRead.and(topic -> !compared.containsKey(topic)))
        .map("no rows are deleted, because records of %s have expired"::formatted)
        .orElse("");
  }

  private Optional<String> expiredTopic(Map<String, String> sink, Predicate<String> isChosen)
      throws ExecutionException, InterruptedException {
    try (KafkaConsumer<byte[], byte[]> consumer = runtime.consumer(sink, Map.of())) {
      List<ConfigResource> shortened =
          consumer
              .beginningOffsets(WorkerRuntime.partitions(consumer, isChosen))
              .entrySet()
              .stream()
              .filter(start -> start.getValue() > 0)
              .map(start -> new ConfigResource(ConfigResource.Type.TOPIC, start.getKey().topic()))
              .toList();
      return worker.admin().describeConfigs(shortened).all().get().entrySet().stream()
          .filter(topic -> topic.getValue().get("cleanup.policy").value().contains("delete"))
          .map(topic -> topic.getKey().name())
          .findFirst();
    }
  }

  private static List<Comparison> afterRepair(
      List<Comparison> before, List<Comparison> after, String obstacle) {
    return before.stream()
        .map(result -> {
          if (result.outcome() != Comparison.Outcome.DIFFERENT) {
            return result;
          }
          return after.stream()
              .filter(again ->
                  again.copy().equals(result.copy())
                      && again.outcome() == Comparison.Outcome.DIFFERENT)
              .findFirst()
              .map(again ->
                  again.with(
                      Comparison.Outcome.DIFFERENT,
                      obstacle.isEmpty()
                          ? "it still differs after the repair: see 'bin/milena connect status'"
                          : obstacle))
              .orElseGet(() -> result.with(Comparison.Outcome.REPAIRED, ""));
        })
        .toList();
  }
}
