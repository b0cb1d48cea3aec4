package io.milena.faults;

import static io.milena.faults.DamageFixture.COMPLETE;
import static io.milena.faults.DamageFixture.DAMAGED;
import static io.milena.faults.DamageFixture.LAGGING;

import io.milena.faults.DamageFixture.Situation;
import io.milena.faults.DamagePlan.Case;
import io.milena.node.Await;
import io.milena.storage.segment.LogFiles;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.awaitility.core.ConditionTimeoutException;

/** Starts the cluster of a {@link DamageFixture} with damaged files on node 1, and checks it. */
final class DamageRound {

  /** Part of the message of a node that cannot become ready without node 3. */
  private static final String NEEDS_ALL_VOTERS = "It is recovering from the other voters";

  /** How long node 3 stays away after node 1 has started and the clients have last progressed. */
  private static final Duration EXPOSURE = Duration.ofSeconds(3);

  private static final Duration RECOVERY = Duration.ofSeconds(120);

  /** Matches an instruction after the description of a problem. */
  private static final Pattern REMEDY =
      Pattern.compile("(?i)[:.,;] (restore|copy|give|delete|remove|correct|start|pass|specify) ");

  /**
   * The outcome of a round.
   *
   * @param problems the violated expectations, which name the partition if there is one
   * @param startFailure the message with which node 1 has failed to start
   * @param percentServed how much of the data clients could read before node 3 started
   */
  record Result(List<String> problems, Optional<String> startFailure, int percentServed) {}

  private final FaultCluster cluster;
  private final DamageFixture fixture;
  private final Situation situation;
  private final List<Case> cases;
  private final NodeProcess damaged;
  private final List<String> problems = new ArrayList<>();
  private Optional<String> startFailure = Optional.empty();
  private int percentServed;

  DamageRound(FaultCluster cluster, DamageFixture fixture, Situation situation, List<Case> cases) {
    this.cluster = cluster;
    this.fixture = fixture;
    this.situation = situation;
    this.cases = cases;
    this.damaged = cluster.node(DAMAGED);
  }

  Result run() throws Exception {
    fixture.restore(situation);
    for (Case each : cases) {
      each.damage().inflict(damaged.data().resolve(each.path()), fixture.olderCopies(each.path()));
    }
    // A client that outlives a round would remember leader epochs that the next one reuses.
    Admin admin =
        Admin.create(
            cluster
                .access()
                .with(
                    Map.of(
                        "request.timeout.ms", "2000",
                        "default.api.timeout.ms", "2000",
                        "reconnect.backoff.max.ms", "200")));
    try {
      damaged.launch();
      cluster.node(LAGGING).launch();
      if (situation != Situation.TOGETHER) {
        readWithoutCompleteNode();
      }
      cluster.node(COMPLETE).launch();
      // Only reads or scrubbing find damage in sealed segments, so node 1 has to lead in the end.
      if (read("after node 3 started", () -> unreplicated(admin, false))
          && eventually("node 1 does not lead", () -> unreplicated(admin, true))
          && read("while node 1 leads", List::of)
          && eventually("the replicas differ", this::differences)
          && eventually("the cluster is not replicated", () -> unreplicated(admin, false))) {
        appendToEveryPartition();
      }
    } finally {
      admin.close(Duration.ZERO);
      for (int id : cluster.ids()) {
        cluster.node(id).close();
      }
    }
    checkNothingIsQuarantined();
    return new Result(problems, startFailure, percentServed);
  }

  private void readWithoutCompleteNode() throws Exception {
    // Without damage, everything must be served. Otherwise this phase might check nothing.
    boolean mustServe = cases.isEmpty() && situation == Situation.LAST;
    Instant limit = Instant.now().plus(RECOVERY);
    try (var probe = new DamageProbe(cluster.access(), fixture.data(), List.of(DAMAGED, LAGGING))) {
      boolean hasStarted = false;
      int nextPercent = 0;
      while (!probe.advance() && damaged.isRunning() && Instant.now().isBefore(limit)) {
        hasStarted =
            hasStarted
                || damaged.isReady()
                || damaged.outputSinceLaunch().contains(NEEDS_ALL_VOTERS);
        if (hasStarted && !mustServe && probe.percentServed() >= nextPercent) {
          nextPercent = probe.percentServed() + 1;
          limit = Instant.now().plus(EXPOSURE);
        }
      }
      percentServed = probe.percentServed();
      report("without node 3", probe.wrongAnswers());
      report("not served without node 3", mustServe ? probe.missing() : List.of());
    }
  }

  /** Reads until all data has been served and nothing else is outstanding. */
  private boolean read(String when, Callable<List<String>> outstanding) throws Exception {
    try (var probe = new DamageProbe(cluster.access(), fixture.data(), cluster.ids())) {
      boolean isComplete =
          eventually(
              "still missing " + when,
              () -> probe.advance() ? outstanding.call() : probe.missing());
      report(when, probe.wrongAnswers());
      return isComplete;
    }
  }

  /** Waits until a check finds nothing, or reports what it has found last. */
  private boolean eventually(String failure, Callable<List<String>> check) {
    List<String> found = new ArrayList<>();
    try {
      Await.await(failure)
          .atMost(RECOVERY)
          .pollInterval(Duration.ofMillis(50))
          .until(() -> {
            found.clear();
            found.addAll(exitedNodes());
            if (!found.isEmpty()) {
              return true;
            }
            try {
              found.addAll(check.call());
            } catch (ExecutionException | IOException | KafkaException retriable) {
              found.add(retriable.toString());
            }
            return found.isEmpty();
          });
    } catch (ConditionTimeoutException _) {
      // The findings describe the failure.
    }
    report(failure, found);
    return found.isEmpty();
  }

  /** If node 1 has failed to start, this undoes the damage and starts it again, but only once. */
  private List<String> exitedNodes() throws IOException {
    if (!damaged.isRunning() && startFailure.isEmpty()) {
      String message = lastLine(damaged);
      startFailure = Optional.of(message.replace(damaged.data().toString(), "DIR"));
      if (!REMEDY.matcher(message).find()
          || cases.stream().allMatch(each -> each.partition().isPresent())) {
        problems.add("node 1 has stopped without a reason or a remedy: " + message);
      }
      for (Case each : cases) {
        Damage.replace(
            damaged.data().resolve(each.path()), fixture.stopped(situation).resolve(each.path()));
      }
      damaged.launch();
    }
    List<String> exited = new ArrayList<>();
    for (int id : cluster.ids()) {
      if (!cluster.node(id).isRunning()) {
        exited.add("node " + id + " has exited: " + lastLine(cluster.node(id)));
      }
    }
    return exited;
  }

  private static String lastLine(NodeProcess node) throws IOException {
    return node.outputSinceLaunch().strip().lines().toList().getLast();
  }

  /**
   * Returns the partitions and voters that are not in sync.
   *
   * @param electsDamaged whether to elect node 1, and to include the partitions that it does not
   *     lead yet
   */
  private List<String> unreplicated(Admin admin, boolean electsDamaged) throws Exception {
    if (electsDamaged) {
      admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
    }
    List<String> found = new ArrayList<>();
    for (TopicDescription topic :
        admin.describeTopics(fixture.data().topics()).allTopicNames().get().values()) {
      for (TopicPartitionInfo partition : topic.partitions()) {
        if (partition.isr().size() < cluster.size()
            || partition.leader() == null
            || (electsDamaged && partition.leader().id() != DAMAGED)) {
          found.add(topic.name() + "-" + partition.partition() + ": " + partition);
        }
      }
    }
    QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
    if (quorum.voters().stream()
            .filter(voter -> voter.logEndOffset() >= quorum.highWatermark())
            .count()
        < cluster.size()) {
      found.add(quorum.toString());
    }
    return found;
  }

  /** Compares the files of every node with those that node 3 had before the round. */
  private List<String> differences() throws IOException {
    List<String> found = new ArrayList<>();
    for (TopicPartition partition : fixture.data().partitions()) {
      boolean isCompacted = DamageData.isCompacted(partition);
      List<String> expected = fixture.original(partition).records(isCompacted);
      for (int id : cluster.ids()) {
        List<String> actual = cluster.replica(id, partition).records(isCompacted);
        if (!actual.equals(expected)) {
          found.add(
              "%s: node %d lacks %s and has %s"
                  .formatted(partition, id, without(expected, actual), without(actual, expected)));
        }
      }
    }
    return found;
  }

  private static List<String> without(List<String> records, List<String> others) {
    return records.stream().filter(record -> !others.contains(record)).limit(2).toList();
  }

  private void appendToEveryPartition() throws Exception {
    try (var producer = fixture.data().producer(Map.of("delivery.timeout.ms", "60000"))) {
      Map<TopicPartition, Future<RecordMetadata>> sent = new HashMap<>();
      for (TopicPartition to : fixture.data().written().keySet()) {
        sent.put(to, producer.send(new ProducerRecord<>(to.topic(), to.partition(), "new", "new")));
      }
      producer.flush();
      for (var each : sent.entrySet()) {
        long offset = each.getValue().get().offset();
        if (offset != fixture.original(each.getKey()).endOffset()) {
          problems.add(each.getKey() + ": a new record has offset " + offset);
        }
      }
    }
  }

  private void checkNothingIsQuarantined() throws IOException {
    for (int id : cluster.others(DAMAGED)) {
      for (Path path : Damage.listing(cluster.node(id).data())) {
        String name = String.valueOf(path.getFileName());
        if (name.endsWith(LogFiles.STRAY_DIRECTORY) || name.startsWith("corrupt-")) {
          problems.add("node " + id + " has quarantined " + name);
        }
      }
    }
  }

  private void report(String when, Iterable<String> found) {
    found.forEach(problem -> problems.add(problem + " (" + when + ")"));
  }
}
