package io.milena.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupEnvironment;
import io.milena.broker.group.GroupKind;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.node.settings.component.GroupSettings;
import io.milena.replication.ExpiringLog;
import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailedRecord;
import io.milena.share.LockOwner;
import io.milena.share.partition.SharePartition;
import io.milena.share.partition.StateLimits;
import io.milena.share.partition.StateWrite;
import io.milena.share.service.QueueReaders;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Three nodes over several months, with the real metadata rules, logs, groups, share-partition and
 * retention. Producers backdate records, readers pause for weeks, nodes fail, coordinators load
 * slowly, and requests get lost. Every deletion on any replica is compared with what the clients
 * have done.
 */
final class RetentionModel implements Clock {

  /** A rule that is left out, to show that the model notices. */
  enum Flaw {
    NONE,
    /** Kafka's retention, in which each replica deletes by timestamps. */
    TIMESTAMPS_ONLY,
    NO_QUEUES,
    UNLOADED_COUNTS_AS_EMPTY,
    OFFSETS_EXPIRE
  }

  private static final int NODES = 3;
  private static final int STEPS = 400;
  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final long PERIOD_MS = BuiltInRetention.PERIOD_MS;
  private static final List<TopicPartition> EVENTS =
      List.of(new TopicPartition("events", 0), new TopicPartition("events", 1));
  private static final TopicPartition JOBS = new TopicPartition("jobs", 0);
  private static final TopicPartition DEAD = new TopicPartition("dead", 0);
  private static final TopicPartition OFFSETS =
      new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, 0);
  private static final LockOwner WORKER = new LockOwner("worker", "client");

  private final long seed;
  private final Flaw flaw;
  private final Random random;
  private final MetadataFixture metadata = MetadataFixture.withNodes(NODES);
  private final MemoryDisk disk = new MemoryDisk(this::wallClockMs);
  private final List<Node> nodes = new ArrayList<>();
  private final List<ModelReplica> replicas = new ArrayList<>();
  private final List<ModelGroup> groups = new ArrayList<>();
  private final Map<TopicPartition, List<Long>> appendTimes = new HashMap<>();

  /** The highest log start offset of any replica, below which the deletions have been checked. */
  private final Map<TopicPartition, Long> deleted = new HashMap<>();

  /** The jobs that a worker has finished, or that have a dead letter. */
  private final Set<Long> completeJobs = new HashSet<>();

  private long queueStart;
  private long nowMs = 1_000 * DAY_MS;
  private int downNode = -1;
  private int loadedEpoch = -1;
  private boolean hasFaults = true;

  RetentionModel(long seed, Flaw flaw) {
    this.seed = seed;
    this.flaw = flaw;
    this.random = new Random(seed);
    Map<String, String> daily = Map.of("segment.ms", Long.toString(DAY_MS));
    create(EVENTS, daily);
    create(List.of(JOBS), daily);
    create(List.of(DEAD), Map.of("errors.deadletterqueue.group.enable", "true"));
    create(List.of(OFFSETS), Map.of("cleanup.policy", "compact"));
    for (int id = 0; id < NODES; id++) {
      nodes.add(new Node(id));
      groups.add(new ModelGroup("group" + id, this::now));
    }
    loadGroups();
  }

  private void create(List<TopicPartition> partitions, Map<String, String> settings) {
    String topic = partitions.getFirst().topic();
    metadata.create(new NewTopic(topic, partitions.size(), NODES, Map.of(), settings, false));
    Map<String, String> ofNodes =
        flaw == Flaw.TIMESTAMPS_ONLY ? Map.of("log.retention.hours", "168") : Map.of();
    for (TopicPartition partition : partitions) {
      appendTimes.put(partition, new ArrayList<>());
      for (int id = 0; id < NODES; id++) {
        replicas.add(
            new ModelReplica(
                id,
                disk.root(),
                partition,
                metadata.image().topic(topic).id(),
                EffectiveConfigs.logConfig(metadata.image(), ofNodes, topic),
                () -> set(partition),
                this));
      }
    }
  }

  /** Runs the model, and returns the number of records that were deleted. */
  long run() throws IOException {
    try {
      for (int step = 0; step < STEPS; step++) {
        step();
      }
      finish();
      return deleted.values().stream().mapToLong(Long::longValue).sum();
    } finally {
      replicas.forEach(replica -> replica.log.discard());
    }
  }

  private void step() throws IOException {
    nowMs += random.nextLong(random.nextInt(20) == 0 ? 9 * DAY_MS : DAY_MS / 2);
    switch (random.nextInt(12)) {
      case 0, 1 -> append(EVENTS.get(random.nextInt(EVENTS.size())));
      case 2 -> append(JOBS);
      case 3, 4 -> consume(groups.get(random.nextInt(groups.size())));
      case 5 -> work(random.nextInt(3));
      case 6 -> failOrRecover();
      case 7 -> loadGroups();
      default -> expire();
    }
  }

  /** Once every reader has caught up, retention must delete everything but the dead letters. */
  private void finish() throws IOException {
    hasFaults = false;
    if (downNode >= 0) {
      failOrRecover();
    }
    loadGroups();
    work(Integer.MAX_VALUE);
    for (ModelGroup group : groups) {
      EVENTS.forEach(partition -> group.commit(partition, end(partition)));
    }
    nowMs += PERIOD_MS + DAY_MS;
    expire();
    assertThat(completeJobs).as("jobs with seed %d", seed).hasSize((int) end(JOBS));
    for (ModelReplica replica : replicas) {
      assertThat(replica.startOffset())
          .as("the start of %s on node %d with seed %d", replica.partition(), replica.nodeId, seed)
          .isEqualTo(replica.partition().equals(DEAD) ? 0 : end(replica.partition()));
    }
  }

  // ---- the clients

  private void append(TopicPartition partition) throws IOException {
    long timestampMs =
        switch (random.nextInt(4)) {
          case 0 -> nowMs - random.nextLong(30 * DAY_MS);
          case 1 -> -1;
          default -> nowMs;
        };
    SimpleRecord record = new SimpleRecord(timestampMs, new byte[8]);
    MemoryRecords batch = MemoryRecords.withRecords(end(partition), Compression.NONE, 0, record);
    leader(partition).log.appendAsFollower(batch, nowMs).run();
    appendTimes.get(partition).add(nowMs);
    replicate();
  }

  private void consume(ModelGroup group) {
    if (!isLoaded()) {
      return;
    }
    for (TopicPartition partition : EVENTS) {
      CommittedOffset stored = group.status().map(it -> it.committed(partition)).orElse(null);
      Long position = group.positions.get(partition);
      if (position != null && position >= deleted.getOrDefault(partition, 0L)) {
        require(
            stored != null && stored.offset() == position,
            "%s has lost its offset %d of %s".formatted(group.id, position, partition));
      }
    }
    // The first group never has members, like a job that assigns its partitions itself.
    if (group != groups.getFirst() && !group.isMember()) {
      group.join(EVENTS);
    }
    for (TopicPartition partition : EVENTS) {
      long from =
          Math.max(group.positions.getOrDefault(partition, 0L), leader(partition).startOffset());
      group.commit(partition, Math.min(end(partition), from + random.nextInt(4)));
    }
    if (group.isMember() && random.nextInt(4) > 0) {
      group.leave();
    }
  }

  /** Loads the queue as a new leader does, and finishes the oldest jobs. Others stay locked. */
  private void work(int count) throws IOException {
    Map<String, String> settings = Map.of("errors.deadletterqueue.topic.name", DEAD.topic());
    SharePartition queue =
        new SharePartition(
            new ShareState(0, queueStart, List.of()),
            EffectiveGroupConfig.of(settings).share(),
            StateLimits.DEFAULT,
            now());
    queue.onLogStart(leader(JOBS).startOffset());
    while (queue.cursor() < end(JOBS)) {
      queue.onRecord(queue.cursor(), -1, 100, true, DeliveryTerms.NONE, now());
    }
    int left = count;
    for (AcquiredRange range :
        queue.acquire(WORKER, AcquireLimits.of(STEPS, 1 << 20, true), now()).ranges()) {
      for (long job = range.firstOffset(); job <= range.lastOffset() && left-- > 0; job++) {
        boolean fails = random.nextInt(4) == 0;
        var type = fails ? Acknowledgement.Type.REJECT : Acknowledgement.Type.ACCEPT;
        assertThat(
                queue.acknowledge(WORKER.id(), List.of(new Acknowledgement(job, job, type)), now()))
            .isEmpty();
        if (!fails) {
          completeJobs.add(job);
        }
      }
    }
    store(queue);
    if (!hasFaults || random.nextInt(4) > 0) { // Otherwise the leader fails before the letters.
      List<FailedRecord> failed = queue.deadLetters(STEPS);
      for (FailedRecord job : failed) {
        append(DEAD);
        completeJobs.add(job.offset());
      }
      queue.onDeadLettered(failed.size());
      store(queue);
    }
  }

  private void store(SharePartition queue) {
    for (StateWrite write = queue.nextWrite(now()); write != null; write = queue.nextWrite(now())) {
      queueStart = Math.max(queueStart, write.startOffset());
      queue.onWritten(now());
    }
  }

  // ---- the cluster

  private void failOrRecover() throws IOException {
    if (downNode < 0) {
      downNode = random.nextInt(NODES);
      metadata.fence(downNode);
      return;
    }
    int returned = downNode;
    downNode = -1;
    metadata.unfence(returned);
    replicate();
    appendTimes.keySet().forEach(partition -> metadata.catchUp(set(partition), returned));
  }

  private void replicate() throws IOException {
    for (ModelReplica replica : replicas) {
      if (replica.nodeId != downNode && replica != leader(replica.partition())) {
        replica.follow(leader(replica.partition()));
      }
    }
  }

  private boolean isLoaded() {
    return loadedEpoch == set(OFFSETS).leaderEpoch();
  }

  private void loadGroups() {
    KeptOffsets offsets = nodes.get(set(OFFSETS).leader()).offsets;
    GroupConfig config = GroupSettings.of(Map.of("group.initial.rebalance.delay.ms", "0"));
    GroupKind kind =
        new GroupKind(
            new GroupEnvironment(
                config,
                metadata::image,
                _ -> EffectiveGroupConfig.DEFAULT,
                _ -> new CompletableFuture<>(),
                (_, _) -> {},
                offsets::keeps),
            GroupCoordinator.CORE_TYPES);
    groups.forEach(group -> group.load(kind));
    loadedEpoch = set(OFFSETS).leaderEpoch();
  }

  private void expire() throws IOException {
    for (Node node : nodes) {
      if (node.id != downNode) {
        node.offsets.refresh();
        var _ = node.retention.check();
      }
    }
    replicate();
    replicas.stream().filter(each -> each.nodeId != downNode).forEach(ModelReplica::maintain);
    if (isLoaded()) {
      groups.forEach(ModelGroup::expire);
    }
    for (ModelReplica replica : replicas) {
      TopicPartition partition = replica.partition();
      for (long offset = deleted.getOrDefault(partition, 0L);
          offset < replica.startOffset();
          offset++) {
        checkDeletion(partition, offset);
      }
      deleted.merge(partition, replica.startOffset(), Math::max);
      require(
          replica.startOffset() <= leader(partition).startOffset() || flaw != Flaw.NONE,
          "node %d starts %s after its leader".formatted(replica.nodeId, partition));
    }
  }

  private void checkDeletion(TopicPartition partition, long offset) {
    String record = "offset " + offset + " of " + partition;
    long cutoffMs = nowMs - PERIOD_MS;
    require(
        appendTimes.get(partition).get((int) offset) < cutoffMs,
        record + " was deleted within a week of its append");
    require(!partition.equals(DEAD), record + " was deleted, but is a dead letter");
    require(
        !partition.equals(JOBS) || completeJobs.contains(offset),
        record + " was deleted before it was complete");
    for (ModelGroup group : groups) {
      require(
          !group.wasActiveSince(cutoffMs)
              || group.positions.getOrDefault(partition, Long.MAX_VALUE) > offset,
          record + " was deleted before " + group.id + " read it");
    }
  }

  private void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new AssertionError(otherwise + ", with seed " + seed);
    }
  }

  private ReplicaSetImage set(TopicPartition partition) {
    return metadata.setOf(partition.topic(), partition.partition());
  }

  private ModelReplica leader(TopicPartition partition) {
    int id = set(partition).leader();
    return replicas.stream()
        .filter(each -> each.nodeId == id && each.partition().equals(partition))
        .findAny()
        .orElseThrow();
  }

  private long end(TopicPartition partition) {
    return appendTimes.get(partition).size();
  }

  private Moment now() {
    return new Moment(nowMs, nowMs);
  }

  @Override
  public long wallClockMs() {
    return nowMs;
  }

  @Override
  public long monotonicNanos() {
    return Duration.ofMillis(nowMs).toNanos();
  }

  private <T> CompletableFuture<T> unlessLost(T response) {
    return hasFaults && random.nextInt(10) == 0
        ? CompletableFuture.failedFuture(new IOException("no response"))
        : CompletableFuture.completedFuture(response);
  }

  private final class Node implements RetentionNode {
    final int id;
    final RetentionReporter reporter = new RetentionReporter(this);
    final BuiltInRetention retention = new BuiltInRetention(this, reporter);
    final KeptOffsets offsets = new KeptOffsets(this, () -> flaw != Flaw.OFFSETS_EXPIRE);

    Node(int id) {
      this.id = id;
    }

    @Override
    public int id() {
      return id;
    }

    @Override
    public Clock clock() {
      return RetentionModel.this;
    }

    @Override
    public MetadataImage image() {
      return metadata.image();
    }

    @Override
    public boolean lacksQuorum() {
      return false;
    }

    @Override
    public List<? extends ExpiringLog> logs() {
      return replicas.stream().filter(replica -> replica.nodeId == id).toList();
    }

    @Override
    public List<GroupStatus> groups() {
      List<GroupStatus> statuses = new ArrayList<>();
      if (set(OFFSETS).leader() == id && isLoaded()) {
        groups.forEach(group -> group.status().ifPresent(statuses::add));
        statuses.add(
            new GroupStatus(
                "workers",
                GroupType.SHARE,
                1,
                1,
                GroupType.SHARE.protocolName(),
                GroupState.EMPTY,
                0,
                List.of(),
                List.of(),
                Map.of(),
                Set.of(image().topic(JOBS.topic()).id())));
      }
      return statuses;
    }

    @Override
    public Map<Integer, Integer> loadedGroupEpochs() {
      return set(OFFSETS).leader() == id && (isLoaded() || flaw == Flaw.UNLOADED_COUNTS_AS_EMPTY)
          ? Map.of(0, set(OFFSETS).leaderEpoch())
          : Map.of();
    }

    @Override
    public List<ReaderSource> sources() {
      return flaw == Flaw.NO_QUEUES
          ? List.of()
          : List.of(
              new QueueReaders(
                  _ -> unlessLost(new ShareStateSummary(0, 0, queueStart, 0, SkipCounts.NONE)),
                  Map.of()));
    }

    @Override
    public CompletionStage<Report> call(int nodeId, Request request) {
      try {
        return unlessLost(nodes.get(nodeId).reporter.report(request));
      } catch (IOException incomplete) {
        return CompletableFuture.failedFuture(incomplete);
      }
    }
  }
}
