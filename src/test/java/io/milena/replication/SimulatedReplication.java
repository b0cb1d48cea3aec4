package io.milena.replication;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ElectComparedLeaders.Winner;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.LogComparison;
import io.milena.metadata.placement.LogSummary;
import io.milena.storage.batch.LogConfig;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Simulates two to four nodes that replicate a topic in virtual time. One seed determines every
 * fault: lost, delayed, duplicated, reordered and corrupt messages, one-way network partitions,
 * pauses, killed processes, crashed machines, failed and torn writes, clock jumps, delayed images,
 * spurious fencing, elections, added and moved partitions, and changes of the minimum ISR size. In
 * some runs every node also compacts its logs, purges tombstones and markers, and applies
 * retention.
 *
 * <p>This simulation checks the protocol between the pure cores over model logs, which makes it
 * fast enough for races that need thousands of seeds. Files and repairs are left to {@code
 * io.milena.simulation.ClusterSimulation}.
 */
final class SimulatedReplication {

  private static final String TOPIC = "t";
  private static final int CHAOS_MS = 2_500;
  private static final int HEALING_MS_MAX = 30_000;
  private static final int TRACE_LENGTH = 80;

  /** A scheduled event. {@code node} is null if the event belongs to no node. */
  private record Event(
      long time, long order, @Nullable SimulatedNode node, int incarnation, Runnable action) {}

  private record Link(int from, int to) {}

  /** A trace entry, which is formatted only if the run fails. */
  private record Traced(long time, String what, Object... about) {
    @Override
    public String toString() {
      return time + " " + what + " " + Arrays.toString(about);
    }
  }

  /** The fault rates for this seed, in thousandths. */
  private record Rates(
      int loss,
      int duplication,
      int delayMax,
      int late,
      int kill,
      int crash,
      int cut,
      int pause,
      int fence) {}

  /**
   * Event counts, which show that the simulation exercised something.
   *
   * @param endedByLoss the runs that ended early because no remaining replica was known to have all
   *     committed records
   */
  record EventCounts(
      long acknowledged,
      long leaderEpochs,
      long isrChanges,
      long truncations,
      long purges,
      long rebuilds,
      long endedByLoss) {
    static final EventCounts NOTHING = new EventCounts(0, 0, 0, 0, 0, 0, 0);

    EventCounts plus(EventCounts other) {
      return new EventCounts(
          acknowledged + other.acknowledged,
          leaderEpochs + other.leaderEpochs,
          isrChanges + other.isrChanges,
          truncations + other.truncations,
          purges + other.purges,
          rebuilds + other.rebuilds,
          endedByLoss + other.endedByLoss);
    }
  }

  /** The {@code cleanup.policy} of the topic in one run. */
  enum Cleanup {
    DELETE,
    COMPACT,
    COMPACT_AND_DELETE;

    boolean compacts() {
      return this != DELETE;
    }

    boolean deletes() {
      return this != COMPACT;
    }
  }

  final Cleanup cleanup;
  final ReplicationChecker checker;
  final SplittableRandom random;
  final ReplicationFault fault;
  final SimulatedMetadata metadata;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final PriorityQueue<Event> events =
      new PriorityQueue<>((a, b) ->
          a.time != b.time ? Long.compare(a.time, b.time) : Long.compare(a.order, b.order));
  private final Map<Link, List<Runnable>> held = new HashMap<>();
  private final Set<Link> cuts = new HashSet<>();
  private final Map<TopicIdPartition, Integer> checkedCommitted = new HashMap<>();
  private final ArrayDeque<Traced> trace = new ArrayDeque<>();
  private final Rates rates;
  private final boolean fsync;

  private final int minInSyncReplicas;
  private final LogConfig logConfig;
  private long now;
  private long order;
  private long nextValue;

  /** A hash of which partitions changed at which times. */
  private long path;

  private long isrChanges;
  private long leaderEpochs;
  private long truncations;
  private long purges;
  private long rebuilds;
  private boolean healed;

  private boolean lossAllowed;
  private @Nullable AssertionError broken;

  SimulatedReplication(long seed, ReplicationFault fault) {
    this(seed, fault, false);
  }

  /**
   * Starts three nodes without random faults. Node 1 leads one partition, which has a minimum ISR
   * size of 1 and is not flushed.
   */
  static SimulatedReplication scripted(long seed, ReplicationFault fault) {
    var world = new SimulatedReplication(seed, fault, true);
    world.healed = true;
    world.nodes.forEach(SimulatedNode::start);
    world.runUntil(200);
    world.createTopic(Map.of(0, List.of(1, 2, 3)));
    world.runUntil(400);
    return world;
  }

  private SimulatedReplication(long seed, ReplicationFault fault, boolean isScripted) {
    this.fault = fault;
    random = new SplittableRandom(seed);
    if (fault.needsCleanup() || (!isScripted && fault == ReplicationFault.NONE && seed % 7 == 0)) {
      cleanup = random.nextBoolean() ? Cleanup.COMPACT : Cleanup.COMPACT_AND_DELETE;
    } else {
      cleanup = Cleanup.DELETE;
    }
    checker = new ReplicationChecker(cleanup.compacts());
    rates =
        new Rates(
            random.nextInt(150),
            random.nextInt(100),
            1 + random.nextInt(random.nextBoolean() ? 15 : 60),
            random.nextInt(100),
            random.nextInt(60),
            random.nextInt(60),
            random.nextInt(80),
            random.nextInt(60),
            random.nextInt(60));
    fsync = !isScripted && random.nextInt(3) == 0;
    // Only a topic that stays writable while a replica is away can be compacted past that replica.
    minInSyncReplicas = isScripted || cleanup.compacts() ? 1 : 1 + random.nextInt(3);
    logConfig = LogConfig.of(Map.of(LogConfig.DURABILITY_CONFIG, fsync ? "fsync" : "replicated"));
    metadata =
        new SimulatedMetadata(
            fault,
            minInSyncReplicas,
            fsync ? "fsync" : "replicated",
            fault == ReplicationFault.NONE && seed % 8 == 0);
    int count = isScripted ? 3 : 2 + random.nextInt(3);
    for (int id = 1; id <= count; id++) {
      nodes.add(new SimulatedNode(id, this));
    }
  }

  /** Runs until an invariant is violated, or until all faults are healed and the replicas agree. */
  void run() {
    try {
      create();
      nodes.forEach(SimulatedNode::start);
      scheduleChaos();
      scheduleClient();
      scheduleLogReports();
      runUntil(CHAOS_MS);
      heal();
      runUntilAllAgree();
    } catch (RuntimeException | AssertionError failure) {
      StringBuilder text = new StringBuilder(failure + "\nLast events:\n");
      trace.forEach(event -> text.append("  ").append(event).append('\n'));
      text.append("Metadata: ").append(metadata.image().replicaSets().values()).append('\n');
      for (SimulatedNode node : nodes) {
        text.append(node).append(node.isServing() ? " serves\n" : " does not serve\n");
        node.replicas().forEach(replica -> text.append("  ").append(replica).append('\n'));
      }
      throw new AssertionError(text.toString(), failure);
    }
  }

  EventCounts eventCounts() {
    return new EventCounts(
        checker.acknowledgedCount(),
        leaderEpochs,
        isrChanges,
        truncations,
        purges,
        rebuilds,
        lossAllowed ? 1 : 0);
  }

  /** Returns a value that is equal for two runs of one seed if they took the same path. */
  int fingerprint() {
    return Objects.hash(now, order, nextValue, path, random.nextLong());
  }

  /** Creates the initial cluster state: previously registered nodes and a topic. */
  private void create() {
    List<Integer> replicas = new ArrayList<>();
    for (SimulatedNode node : nodes) {
      long epoch = decide(registration(node.id, new Uuid(node.id, 0), false)).nodeEpoch();
      decide(new MetadataCommand.UnfenceNode(node.id, epoch));
      replicas.add(node.id);
    }
    Collections.shuffle(replicas, new java.util.Random(random.nextLong()));
    int factor = Math.min(replicas.size(), 2 + random.nextInt(2));
    Map<Integer, List<Integer>> assignments =
        IntStream.range(0, 1 + random.nextInt(2))
            .boxed()
            .collect(Collectors.toMap(each -> each, _ -> replicas.subList(0, factor)));
    createTopic(assignments);
  }

  private void createTopic(Map<Integer, List<Integer>> assignments) {
    decide(
        new MetadataCommand.CreateTopics(
            List.of(new MetadataCommand.NewTopic(TOPIC, -1, -1, assignments, Map.of(), false)),
            false));
  }

  MetadataCommand.RegisterNode registration(int id, Uuid incarnation, boolean recordsMayBeLost) {
    return new MetadataCommand.RegisterNode(
        id,
        incarnation,
        new Uuid(7, 7),
        List.of(new NodeImage.Endpoint("PLAINTEXT", "host" + id, 9092, "PLAINTEXT")),
        new NodeImage.ClusterAddress("host" + id, 19092),
        Optional.empty(),
        List.of(new Uuid(3, id)),
        recordsMayBeLost,
        fsync,
        ClusterFeatures.ofThisRelease(),
        0,
        Map.of(),
        null,
        false);
  }

  ReplicaConfig config(MetadataImage image) {
    String override =
        image
            .overrides(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC))
            .get("min.insync.replicas");
    int minimum = override == null ? minInSyncReplicas : Integer.parseInt(override);
    return new ReplicaConfig(logConfig, fault == ReplicationFault.MINIMUM_IGNORED ? 1 : minimum);
  }

  // ---- time

  long now() {
    return now;
  }

  boolean isHealed() {
    return healed;
  }

  boolean chance(int thousandths) {
    return !healed && random.nextInt(1_000) < thousandths;
  }

  SimulatedNode node(int id) {
    return nodes.get(id - 1);
  }

  void at(long time, @Nullable SimulatedNode node, int incarnation, Runnable action) {
    events.add(new Event(time, order++, node, incarnation, action));
  }

  private void later(int delayMs, Runnable action) {
    at(now + delayMs, null, 0, action);
  }

  /**
   * @param about the details, which must be immutable
   */
  private void trace(String description, Object... about) {
    if (trace.size() == TRACE_LENGTH) {
      trace.removeFirst();
    }
    trace.add(new Traced(now, description, about));
  }

  void runUntil(long time) {
    while (!lossAllowed && !events.isEmpty() && events.peek().time <= time) {
      Event event = events.remove();
      now = event.time;
      SimulatedNode node = event.node;
      if (node == null) {
        event.action.run();
      } else if (node.incarnationNumber() == event.incarnation) {
        if (node.pausedUntil() > now) {
          events.add(
              new Event(node.pausedUntil(), event.order, node, event.incarnation, event.action));
        } else {
          event.action.run();
        }
      }
      if (broken != null) {
        throw broken;
      }
    }
    now = time;
  }

  // ---- the network

  private int delay() {
    return 1 + random.nextInt(healed ? 5 : rates.delayMax);
  }

  boolean isCut(int from, int to) {
    return cuts.contains(new Link(from, to));
  }

  /** Cuts a link, and returns a list that collects its messages. Address 0 is the quorum. */
  List<Runnable> hold(int from, int to) {
    List<Runnable> messages = new ArrayList<>();
    cuts.add(new Link(from, to));
    held.put(new Link(from, to), messages);
    return messages;
  }

  /** Restores a link without delivering the messages that it has held. */
  void restore(int from, int to) {
    cuts.remove(new Link(from, to));
    held.remove(new Link(from, to));
  }

  private void collect(int from, int to, Runnable arrival) {
    if (held.get(new Link(from, to)) instanceof List<Runnable> messages) {
      messages.add(arrival);
    }
  }

  /**
   * Checks an acknowledgement. The caller is a future's callback, which would swallow an exception.
   */
  void acknowledged(TopicIdPartition key, SimulatedNode node, ModelLog.Batch batch) {
    try {
      checker.onAcknowledged(key, node.toString(), batch);
    } catch (AssertionError failure) {
      broken = failure;
    }
  }

  /** Sends a message. A connection closes when the process at either end stops. */
  void send(int from, SimulatedNode to, Runnable arrival) {
    collect(from, to.id, arrival);
    if (!to.isUp() || isCut(from, to.id) || chance(rates.loss)) {
      return;
    }
    for (int copies = chance(rates.duplication) ? 2 : 1; copies > 0; copies--) {
      at(
          now + delay() + (chance(rates.late) ? random.nextInt(200) : 0),
          to,
          to.incarnationNumber(),
          arrival);
    }
  }

  /** Returns the records as received: occasionally cut off within a batch, or corrupt. */
  MemoryRecords onTheWire(MemoryRecords records) {
    int size = records.sizeInBytes();
    if (size == 0) {
      return records;
    }
    ByteBuffer bytes = ByteBuffer.allocate(size);
    bytes.put(records.buffer().duplicate()).flip();
    if (chance(40)) {
      bytes.limit(random.nextInt(size));
    } else if (chance(10)) {
      // Corrupt a record, because the checksum does not cover a batch's offset and epoch.
      int at = size - 1;
      bytes.put(at, (byte) ~bytes.get(at));
    }
    return MemoryRecords.readableRecords(bytes);
  }

  /**
   * Sends a command to the metadata quorum. The request and the response may be delayed or lost,
   * and the request may be duplicated.
   *
   * @param onDecided runs at the moment when the command is accepted
   * @param onReply called once, with null if the request timed out
   */
  <R extends MetadataReply> void submit(
      SimulatedNode node,
      MetadataCommand<R> command,
      int timeoutMs,
      Runnable onDecided,
      Consumer<@Nullable R> onReply) {
    boolean[] responded = {false};
    int incarnation = node.incarnationNumber();
    Consumer<@Nullable R> once =
        reply -> {
          if (!responded[0]) {
            responded[0] = true;
            onReply.accept(reply);
          }
        };
    node.later(timeoutMs, () -> once.accept(null));
    collect(node.id, 0, () -> decide(command));
    int overtaken =
        command instanceof MetadataCommand.ChangeInSyncReplicas change ? overtake(change) : 0;
    for (int copies = chance(rates.duplication) ? 2 : 1; copies > 0; copies--) {
      if (isCut(node.id, 0) || chance(rates.loss)) {
        continue;
      }
      later(
          overtaken + delay() + (chance(80) ? random.nextInt(400) : 0),
          () -> {
            R reply = decide(command);
            boolean rejected =
                reply instanceof MetadataReply.Done done
                        && done.error() != org.apache.kafka.common.protocol.Errors.NONE
                    || reply instanceof MetadataReply.NodeRegistered registered
                        && registered.error() != org.apache.kafka.common.protocol.Errors.NONE;
            if (!rejected && node.incarnationNumber() == incarnation) {
              onDecided.run();
            }
            if (!isCut(0, node.id) && !chance(rates.loss)) {
              at(now + delay(), node, incarnation, () -> once.accept(reply));
            }
          });
    }
  }

  /**
   * Occasionally changes the metadata before a proposal is processed: the set gets another
   * partition, or a proposed node is fenced and then unfenced by a delayed message from the same
   * incarnation.
   *
   * @return the additional delay of the proposal, in milliseconds
   */
  private int overtake(MetadataCommand.ChangeInSyncReplicas proposal) {
    if (!chance(30)) {
      return 0;
    }
    int millis = random.nextInt(60);
    ReplicaSetImage set = metadata.image().replicaSets().get(proposal.setId());
    if (set != null && random.nextInt(4) == 0) {
      decide(onePartitionMore(set));
    } else {
      int id = proposal.isr().get(random.nextInt(proposal.isr().size())).nodeId();
      long epoch = registeredEpoch(id);
      fence(node(id));
      later(millis, () -> decide(new MetadataCommand.UnfenceNode(id, epoch)));
    }
    return millis;
  }

  <R extends MetadataReply> R decide(MetadataCommand<R> command) {
    MetadataImage before = metadata.image();
    R reply = metadata.decide(command);
    trace("decided", command, reply);
    MetadataImage after = metadata.image();
    if (after != before) {
      onDecided(before, after);
    }
    return reply;
  }

  // ---- elections and verifications

  private void scheduleLogReports() {
    later(
        1 + random.nextInt(30),
        () -> {
          for (ReplicaSetImage set : metadata.image().replicaSets().values()) {
            if (set.leader() == ReplicaSetImage.NO_LEADER) {
              compareLogs(set);
            } else if (!set.removingReplicas().isEmpty()) {
              set.isr().stream()
                  .filter(node -> !set.verifiedReplicas().contains(node))
                  .forEach(node ->
                      decide(
                          new MetadataCommand.ReportVerified(
                              node, registeredEpoch(node), set.id())));
            }
          }
          scheduleLogReports();
        });
  }

  /** Mirrors {@code LogElections}. The result may arrive after the set has changed. */
  private void compareLogs(ReplicaSetImage set) {
    TopicImage topic = metadata.image().topic(TOPIC);
    Set<Integer> live =
        set.replicas().stream().filter(metadata.image()::canLead).collect(Collectors.toSet());
    List<Winner> winners = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      if (partition.replicaSetId() != set.id()) {
        continue;
      }
      Map<Integer, LogSummary> logs = new HashMap<>();
      for (int id : live) {
        node(id)
            .summarize(SimulatedNode.key(topic, partition), set.leaderEpoch())
            .ifPresent(log -> logs.put(id, log));
      }
      var responses = new LogComparison.Responses(logs, Set.of(), live, chance(500));
      if (!(LogComparison.decide(set, responses) instanceof LogComparison.Elected elected)) {
        return;
      }
      winners.add(
          new Winner(
              elected.candidates().getFirst(),
              elected.completeness(),
              List.of(new TopicPartitions(topic.id(), List.of(partition.partition())))));
    }
    if (!winners.isEmpty()) {
      later(
          delay(),
          () ->
              decide(
                  new MetadataCommand.ElectComparedLeaders(
                      set.id(), set.partitionEpoch(), winners)));
    }
  }

  // ---- invariants

  private void onDecided(MetadataImage before, MetadataImage after) {
    for (ReplicaSetImage set : after.replicaSets().values()) {
      ReplicaSetImage old = before.replicaSets().get(set.id());
      if (set.equals(old)) {
        continue;
      }
      trace("now", set);
      if (old != null && old.leaderEpoch() != set.leaderEpoch()) {
        leaderEpochs++;
      }
      if (old != null && !old.isr().equals(set.isr())) {
        isrChanges++;
      }
      if (set.replicas().stream().noneMatch(node -> set.state(node).isComplete())) {
        // Every machine with all committed records crashed, so data may be lost from here on.
        if (fsync) {
          throw new AssertionError(
              "no replica has all records, although no crash lost data: " + set);
        }
        lossAllowed = true;
        return;
      }
    }
    for (TopicImage topic : after.topicsById().values()) {
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage set = after.replicaSetOf(partition);
        TopicImage topicBefore = before.topic(topic.id());
        boolean isSame =
            topicBefore != null
                && partition.partition() < topicBefore.partitions().size()
                && before
                    .replicaSetOf(topicBefore.partitions().get(partition.partition()))
                    .equals(set);
        if (!isSame) {
          checkEligible(SimulatedNode.key(topic, partition), set, 0);
        }
      }
    }
  }

  /** Records a change to a partition for the {@link #fingerprint}. */
  void note(TopicIdPartition key) {
    path = 31 * path + now + key.partition();
  }

  /** Checks that every electable replica has the records that a replica has newly exposed. */
  void onCommitted(TopicIdPartition key) {
    note(key);
    int committed = checker.committed(key).size();
    int checked = checkedCommitted.getOrDefault(key, 0);
    if (committed > checked) {
      checkedCommitted.put(key, committed);
      checkEligible(key, setOf(key), checked);
    }
  }

  void onTruncated(SimulatedReplica replica) {
    truncations++;
    trace("truncated", replica.key, replica.log.logEndOffset());
    checkEligible(replica.key, setOf(replica.key), 0);
  }

  void onRebuilt(SimulatedReplica replica) {
    rebuilds++;
    trace("rebuilds", replica.core.leaderEpoch(), replica.key);
  }

  /** Compaction or retention has removed records from a replica. */
  void onCleaned(SimulatedReplica replica, boolean purged) {
    purges += purged ? 1 : 0;
    trace("cleaned", replica.key, replica.log.logStartOffset(), replica.log.compaction());
    checkEligible(replica.key, setOf(replica.key), 0);
  }

  private ReplicaSetImage setOf(TopicIdPartition key) {
    TopicImage topic = Objects.requireNonNull(metadata.image().topic(key.topicId()));
    return metadata.image().replicaSetOf(topic.partitions().get(key.partition()));
  }

  private void checkEligible(TopicIdPartition key, ReplicaSetImage set, int from) {
    for (SimulatedNode node : nodes) {
      if (set.state(node.id).isComplete() && (fsync || !node.hasLostTail())) {
        checker.checkHasCommitted(
            key, node.toString(), node.log(key).orElseGet(ModelLog::new), from);
      }
    }
  }

  // ---- fault injection

  private void scheduleChaos() {
    later(
        1 + random.nextInt(60),
        () -> {
          if (!healed) {
            chaos();
            scheduleChaos();
          }
        });
  }

  private void chaos() {
    SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
    if (node.isUp() && chance(rates.kill)) {
      trace("kill", node.id);
      node.kill();
      onGone(node);
    } else if (node.isUp() && chance(rates.crash)) {
      trace("crash", node.id);
      node.crash();
      checkAll();
      onGone(node);
    }
    if (node.isUp() && chance(rates.pause)) {
      int millis = random.nextInt(400);
      trace("pause", node.id, millis);
      node.pause(millis);
    }
    if (cleanup.compacts() && chance(100)) {
      int millis = random.nextInt(900);
      trace("fetches stall", node.id, millis);
      node.stallFetches(millis);
    }
    if (chance(rates.fence)) {
      fence(node);
    }
    if (chance(20)) {
      node.jumpClock(random.nextInt(300));
    }
    if (chance(15) && !node.replicas().isEmpty()) {
      SimulatedReplica replica =
          List.copyOf(node.replicas()).get(random.nextInt(node.replicas().size()));
      trace("disk fails", node.id, replica.key);
      replica.fail();
      later(50 + random.nextInt(300), () -> restartIfOffline(node));
    }
    if (chance(rates.cut)) {
      Link link = new Link(random.nextInt(nodes.size() + 1), random.nextInt(nodes.size() + 1));
      trace("cut", link);
      cuts.add(link);
      later(random.nextInt(600), () -> cuts.remove(link));
    }
    if (chance(120)) {
      decide(byHand());
    }
    SimulatedReplica leading = node.leading(random.nextInt(8));
    if (leading != null && cleanup.deletes() && chance(60)) {
      trace("delete records", node.id, leading.key);
      leading.deleteRecords();
    }
    if (chance(40)) {
      handAround(2 + random.nextInt(3));
    }
    if (chance(cleanup.compacts() ? 5 : 30)) {
      decide(minimum(2 + random.nextInt(2)));
      nodes.stream().filter(_ -> chance(600)).forEach(this::fence);
    }
  }

  /** Moves the leadership of a set back and forth faster than the followers can keep up. */
  private void handAround(int timesLeft) {
    List<ReplicaSetImage> sets = List.copyOf(metadata.image().replicaSets().values());
    ReplicaSetImage set = sets.get(random.nextInt(sets.size()));
    int replica = set.replicas().get(random.nextInt(set.replicas().size()));
    decide(
        new MetadataCommand.ClaimLeadership(
            set.id(), replica, registeredEpoch(replica), set.leaderEpoch()));
    if (timesLeft > 1) {
      later(1 + random.nextInt(12), () -> handAround(timesLeft - 1));
    }
  }

  private void restartIfOffline(SimulatedNode node) {
    if (node.isUp() && node.hasDead()) {
      node.kill();
      onGone(node);
    }
  }

  /** Fences a stopped node after a delay, and restarts it either before or after that. */
  private void onGone(SimulatedNode node) {
    later(random.nextInt(120), () -> fenceIfDown(node));
    int incarnation = node.incarnationNumber();
    later(
        random.nextInt(healed ? 50 : 300),
        () -> {
          if (!node.isUp() && node.incarnationNumber() == incarnation) {
            trace("start", node.id);
            node.start();
          }
        });
  }

  private void fenceIfDown(SimulatedNode node) {
    if (!node.isUp()) {
      fence(node);
    }
  }

  void fence(SimulatedNode node) {
    NodeImage known = metadata.image().nodes().get(node.id);
    if (known != null && !known.fenced()) {
      decide(new MetadataCommand.FenceNode(node.id, known.nodeEpoch()));
    }
  }

  /** Starts a new incarnation of a fenced node in the same process. */
  void restartSoon(SimulatedNode node) {
    int incarnation = node.incarnationNumber();
    later(
        random.nextInt(40),
        () -> {
          if (node.isUp() && node.incarnationNumber() == incarnation) {
            trace("another life", node.id);
            node.kill();
            node.start();
          }
        });
  }

  /** Returns a command that an operator or the sharding of leaders might issue. */
  private MetadataCommand<?> byHand() {
    List<ReplicaSetImage> sets = List.copyOf(metadata.image().replicaSets().values());
    ReplicaSetImage set = sets.get(random.nextInt(sets.size()));
    int partitions = metadata.image().topic(TOPIC).partitions().size();
    int replica = set.replicas().get(random.nextInt(set.replicas().size()));
    return switch (random.nextInt(6)) {
      case 0 -> new MetadataCommand.ElectLeaders(false, Optional.empty());
      case 1 ->
          new MetadataCommand.ClaimLeadership(
              set.id(), replica, registeredEpoch(replica), set.leaderEpoch());
      case 2 ->
          new MetadataCommand.ResignLeadership(
              set.id(), set.leader(), registeredEpoch(set.leader()), set.leaderEpoch());
      case 3 -> onePartitionMore(set);
      case 4 -> minimum(1 + random.nextInt(3));
      default -> {
        List<Integer> target =
            new ArrayList<>(IntStream.rangeClosed(1, nodes.size()).boxed().toList());
        Collections.shuffle(target, new java.util.Random(random.nextLong()));
        yield new MetadataCommand.AlterReassignments(
            List.of(
                new MetadataCommand.Reassignment(
                    new TopicPartition(TOPIC, random.nextInt(partitions)),
                    Optional.of(
                        target.subList(0, Math.min(target.size(), 2 + random.nextInt(2)))))),
            true);
      }
    };
  }

  /** Returns a command that adds a partition, up to a total of four. */
  MetadataCommand<?> onePartitionMore(ReplicaSetImage set) {
    int partitions = metadata.image().topic(TOPIC).partitions().size();
    return new MetadataCommand.CreatePartitions(
        List.of(
            new MetadataCommand.MorePartitions(
                TOPIC,
                Math.min(4, partitions + 1),
                partitions >= 4 ? List.of() : List.of(set.targetReplicas()))),
        false);
  }

  private static MetadataCommand<?> minimum(int inSyncReplicas) {
    return new MetadataCommand.AlterConfigs(
        List.of(
            new MetadataCommand.ConfigChanges(
                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
                List.of(
                    new MetadataCommand.ConfigChange(
                        "min.insync.replicas",
                        MetadataCommand.ConfigChange.Operation.SET,
                        Optional.of("" + inSyncReplicas))),
                false)),
        false);
  }

  long registeredEpoch(int node) {
    NodeImage known = metadata.image().nodes().get(node);
    return known == null ? -1 : known.nodeEpoch();
  }

  private void checkAll() {
    for (TopicImage topic : metadata.image().topicsById().values()) {
      for (PartitionImage partition : topic.partitions()) {
        checkEligible(
            SimulatedNode.key(topic, partition), metadata.image().replicaSetOf(partition), 0);
      }
    }
  }

  // ---- clients

  private void scheduleClient() {
    later(
        1 + random.nextInt(30),
        () -> {
          if (!healed) {
            produce();
            scheduleClient();
          }
        });
  }

  private void produce() {
    SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
    SimulatedReplica replica = node.leading(random.nextInt(8));
    if (replica != null && node.pausedUntil() <= now) {
      byte[][] values = new byte[1 + random.nextInt(3)][];
      for (int i = 0; i < values.length; i++) {
        values[i] = ByteBuffer.allocate(8).putLong(nextValue++).array();
      }
      replica.append(values);
    }
  }

  // ---- the end

  private void heal() {
    healed = true;
    cuts.clear();
    for (SimulatedNode node : nodes) {
      node.pause(0);
      if (node.hasDead()) {
        node.kill();
      }
      if (!node.isUp()) {
        onGone(node);
      }
    }
  }

  private void runUntilAllAgree() {
    long deadline = now + HEALING_MS_MAX;
    boolean probed = false;
    while (!lossAllowed) {
      runUntil(now + 50);
      String difference = difference();
      if (difference == null && probed) {
        return;
      }
      if (difference == null) {
        // All faults are healed, so new writes must be acknowledged.
        probed = true;
        nodes.forEach(node -> {
          for (int i = 0; i < 8; i++) {
            SimulatedReplica replica = node.leading(i);
            if (replica != null) {
              replica.append(ByteBuffer.allocate(8).putLong(nextValue++).array());
            }
          }
        });
      }
      if (now > deadline) {
        throw new AssertionError("not healed: " + difference);
      }
    }
  }

  /** Returns a description of how the replicas differ, or null if they agree. */
  private @Nullable String difference() {
    for (TopicImage topic : metadata.image().topicsById().values()) {
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage set = metadata.image().replicaSetOf(partition);
        TopicIdPartition key = SimulatedNode.key(topic, partition);
        if (set.leader() == ReplicaSetImage.NO_LEADER
            || !set.isr().containsAll(set.replicas())
            || set.isReassigning()) {
          return set.toString();
        }
        for (int id : set.replicas()) {
          SimulatedReplica replica = node(id).replica(key);
          if (replica == null
              || replica.core.highWatermark() != replica.log.logEndOffset()
              || replica.log.logEndOffset() != checker.committedEnd(key)) {
            return node(id) + " " + replica;
          }
          checker.checkHasCommitted(key, node(id).toString(), replica.log, 0);
        }
      }
    }
    return null;
  }
}
