package io.milena.simulation;

import io.milena.common.files.OpenFiles;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaView;
import io.milena.simulation.clients.KafkaClients;
import io.milena.simulation.clients.RequestBug;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Simulates three or four nodes that replicate a topic. One seed determines everything.
 *
 * <p>A run has several rounds. In each, clients work while nodes restart alone or all together,
 * crash between any two system calls, lose power alone or all at once, have their file systems
 * remounted, fail flushes, pause, are fenced, and lose messages. The files of one node are corrupt.
 * The faults then end, and the cluster must become fully replicated and readable without an
 * operator. {@link SafetyChecker} checks the other invariants all the time. The run ends with an
 * {@link Outage}.
 */
final class ClusterSimulation {

  private static final int ROUNDS = 3;
  private static final int FAULTS_MS = 14_000;
  private static final int RECOVERY_MS_MAX = 90_000;
  private static final List<String> CHECKED_TOPICS =
      List.of(
          RunSettings.TOPIC,
          KafkaClients.TOPIC,
          Topic.GROUP_METADATA_TOPIC_NAME,
          Topic.TRANSACTION_STATE_TOPIC_NAME);

  /** The counts that show what a run has exercised. */
  record Counts(
      long simulatedMs,
      long acknowledged,
      long damages,
      long losses,
      long operatorActions,
      long pipelinedResponses) {
    static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0);

    Counts plus(Counts other) {
      return new Counts(
          simulatedMs + other.simulatedMs,
          acknowledged + other.acknowledged,
          damages + other.damages,
          losses + other.losses,
          operatorActions + other.operatorActions,
          pipelinedResponses + other.pipelinedResponses);
    }
  }

  final SimulatedProcess.Actors actors = new SimulatedProcess.Actors();
  final Timeline time;
  final PlantedBug bug;
  final RunSettings settings;
  final SimulatedNetwork network;
  final SafetyChecker checker;
  final SimulatedQuorum quorum;
  final Faults faults;
  final ClockFaults clocks = new ClockFaults(this);
  final List<SimulatedBroker> nodes = new ArrayList<>();

  /** The bucket, if {@link #addTier} was called. */
  @Nullable SimulatedTier tier;

  /** The clients of the Kafka protocol, if {@link #addKafkaClients} was called. */
  @Nullable KafkaClients kafkaClients;

  RequestBug requestBug = RequestBug.NONE;

  final Clients clients;
  private final SimulatedMirror mirror;
  private final boolean isMirror;
  private int operatorActions;
  private int pipelinedResponses;

  ClusterSimulation(long seed, PlantedBug bug) {
    this(seed, bug, UnaryOperator.identity());
  }

  ClusterSimulation(long seed, PlantedBug bug, UnaryOperator<RunSettings> adjust) {
    this.bug = bug;
    time = new Timeline(seed);
    settings = adjust.apply(RunSettings.of(time.random));
    network = new SimulatedNetwork(time);
    checker = new SafetyChecker(this);
    quorum = new SimulatedQuorum(this);
    faults = new Faults(this);
    clients = new Clients(this);
    mirror = new SimulatedMirror(this);
    isMirror = bug == PlantedBug.NONE && !settings.hasDefaultTimeouts() && seed % 5 == 0;
    for (int id = 1; id <= settings.nodes(); id++) {
      nodes.add(new SimulatedBroker(id, this));
    }
  }

  /** Gives the cluster a bucket, before {@link #run}. */
  SimulatedTier addTier(boolean pausesCommits) {
    tier = new SimulatedTier(this, pausesCommits);
    return tier;
  }

  /** Gives the nodes their handlers and coordinators, and adds clients, before {@link #run}. */
  KafkaClients addKafkaClients(RequestBug planted) {
    requestBug = planted;
    kafkaClients =
        new KafkaClients(
            time,
            network,
            nodes.size(),
            id -> node(id).serving() == null ? null : node(id).serving().requests,
            checker::hasLoss,
            planted);
    return kafkaClients;
  }

  List<TopicPartition> checkedPartitions() {
    return checkedPartitions(quorum.image());
  }

  /** Returns the partitions of an image whose replicas {@link SafetyChecker} checks. */
  List<TopicPartition> checkedPartitions(MetadataImage image) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (String name : CHECKED_TOPICS) {
      if (image.topic(name) instanceof TopicImage topic) {
        topic.partitions().forEach(it -> partitions.add(new TopicPartition(name, it.partition())));
      }
    }
    return partitions;
  }

  SimulatedBroker node(int id) {
    return nodes.get(id - 1);
  }

  /** Counts a leader's response that follows others which the follower has not received yet. */
  void onResponseSent(int inFlight) {
    pipelinedResponses += inFlight > 0 ? 1 : 0;
  }

  ReplicaSetImage setOf(MetadataImage image, TopicPartition partition) {
    return image.replicaSetOf(
        image.topic(partition.topic()).partitions().get(partition.partition()));
  }

  /**
   * Runs all rounds.
   *
   * @throws AssertionError if an invariant is violated; the message ends with the last events
   */
  Counts run() {
    return run(this::runRounds);
  }

  private void runRounds() {
    if (kafkaClients != null) {
      startKafkaClients();
    }
    time.every(100, clients::step);
    time.every(400, faults::step);
    time.every(400, clocks::step);
    if (tier != null) {
      tier.start();
      // The topic has records by the time that it becomes tiered.
      time.after(
          time.random.nextInt(2_000),
          () ->
              configure(
                  RunSettings.TOPIC,
                  TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG,
                  Boolean.toString(tier.isTiered)));
    }
    for (int round = 0; round < ROUNDS && !checker.hasLoss(); round++) {
      checker.beginRound();
      faults.beginRound();
      time.setCalm(false);
      time.run(FAULTS_MS);
      time.setCalm(true);
      recover();
      if (kafkaClients != null) {
        kafkaClients.checkProgress();
      }
      if (tier != null) {
        tier.checker.awaitRestorePoint(tier.transactions);
      }
    }
    if (!checker.hasLoss() && !isMirror && tier == null) {
      time.anyOf(List.of(Outage.values())).check(this, clients);
    }
  }

  private void startKafkaClients() {
    var topic =
        new MetadataCommand.NewTopic(
            KafkaClients.TOPIC,
            KafkaClients.PARTITIONS,
            settings.replicationFactor(),
            Map.of(),
            Map.of(),
            false);
    quorum.decide(new MetadataCommand.CreateTopics(List.of(topic), false));
    kafkaClients.start();
    time.every(
        100,
        () -> clients.moveLeaderOrReplicas(time.anyOf(nodes), time.anyOf(checkedPartitions())));
  }

  /** Creates the cluster, and runs a scenario instead of the rounds. */
  Counts run(Runnable scenario) {
    try {
      createCluster();
      scenario.run();
      return new Counts(
          time.nowMs(),
          checker.acknowledged,
          faults.damages,
          checker.hasLoss() ? 1 : 0,
          operatorActions,
          pipelinedResponses);
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError(
          "%s%nDamage: %s%n%s%nLast events:%n%s"
              .formatted(failure, faults.damage(), settings, time.trace()),
          failure);
    } finally {
      OpenFiles.ofProcess().closeIdle();
    }
  }

  private void createCluster() {
    nodes.forEach(SimulatedBroker::start);
    while (nodes.stream().anyMatch(node -> node.serving() == null)) {
      time.run(500);
    }
    List<Integer> replicas = new ArrayList<>(nodes.stream().map(node -> node.id).toList());
    Collections.shuffle(replicas, time.random);
    Map<Integer, List<Integer>> assignments = new HashMap<>();
    for (TopicPartition partition : settings.allPartitions()) {
      assignments.put(partition.partition(), replicas.subList(0, settings.replicationFactor()));
    }
    var topic =
        new MetadataCommand.NewTopic(RunSettings.TOPIC, -1, -1, assignments, Map.of(), false);
    if (isMirror) {
      mirror.create(topic);
    } else {
      quorum.decide(new MetadataCommand.CreateTopics(List.of(topic), false));
    }
    if (bug == PlantedBug.NONE
        && tier == null
        && !settings.hasDefaultTimeouts()
        && time.random.nextBoolean()) {
      MixedSettings.start(this, assignments.get(0));
    }
    time.run(1_000);
  }

  private void recover() {
    time.trace("the faults end");
    String problem = awaitReplication(checkedPartitions());
    if (problem != null && faults.damage() != null && checker.mayHaveLostLastCopy()) {
      // The last copy of a record may be gone. Only an operator may give that record up.
      time.trace("the operator allows unclean elections, because {}", problem);
      operatorActions++;
      checker.onLossAccepted();
      configureAll(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "true");
      problem = awaitReplication(checkedPartitions());
      if (problem != null) {
        time.trace("the operator deletes the records, because {}", problem);
        // Only committed records can be deleted, and no follower can copy the corrupt ones.
        configureAll(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1");
        time.run(5_000);
        // The records of an internal topic cannot be deleted, so it keeps its corruption.
        List<TopicPartition> deletable =
            checkedPartitions().stream().filter(it -> !Topic.isInternal(it.topic())).toList();
        deletable.forEach(
            partition -> nodes.forEach(node -> clients.deleteAllRecords(node, partition)));
        problem = awaitReplication(deletable);
      }
    }
    if (problem != null) {
      throw new AssertionError("the cluster does not recover: " + problem);
    }
    checker.onRecovered();
  }

  private void configureAll(String name, String value) {
    checkedPartitions().stream()
        .map(TopicPartition::topic)
        .distinct()
        .forEach(topic -> configure(topic, name, value));
  }

  private void configure(String topic, String name, String value) {
    quorum.decide(
        new MetadataCommand.AlterConfigs(
            List.of(
                new MetadataCommand.ConfigChanges(
                    new ConfigResource(ConfigResource.Type.TOPIC, topic),
                    List.of(
                        new MetadataCommand.ConfigChange(
                            name, MetadataCommand.ConfigChange.Operation.SET, Optional.of(value))),
                    false)),
            false));
  }

  /** Returns what is still wrong after the time for recovery, or null if nothing is. */
  private @Nullable String awaitReplication(List<TopicPartition> partitions) {
    long deadlineMs = time.nowMs() + RECOVERY_MS_MAX;
    boolean hasWritten = false;
    while (true) {
      time.run(1_000);
      String problem = faults.haveEnded() ? problem(partitions) : "a node is down";
      if ((problem == null && hasWritten) || time.nowMs() > deadlineMs) {
        return problem;
      }
      if (problem == null) {
        hasWritten = true;
        settings
            .allPartitions()
            .forEach(partition -> nodes.forEach(node -> clients.produce(node, partition)));
      }
    }
  }

  private @Nullable String problem(List<TopicPartition> partitions) {
    String problem = null;
    for (TopicPartition partition : partitions) {
      ReplicaSetImage set = setOf(quorum.image(), partition);
      Set<Long> ends = new HashSet<>();
      for (int id : set.replicas()) {
        // Reading every replica finds the corruption that scrubbing would find.
        if (clients.consume(node(id), partition)) {
          ReplicaView view = node(id).serving().replica(partition).view();
          ends.addAll(List.of(view.highWatermark(), view.log().logEndOffset()));
        } else {
          problem = "node %d does not serve %s of %s".formatted(id, partition, set);
        }
      }
      if (problem == null
          && (ends.size() != 1
              || mirror.lags(partition, ends.iterator().next())
              || set.isReassigning()
              || !set.isr().containsAll(set.replicas()))) {
        problem = "the replicas of %s end at %s in %s".formatted(partition, ends, set);
      }
    }
    return problem;
  }
}
