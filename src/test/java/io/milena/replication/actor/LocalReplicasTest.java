package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.milena.LogCapture;
import io.milena.common.Clock;
import io.milena.common.ClusterClock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.TestMemory;
import io.milena.metadata.Decision;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.metadata.placement.Handover;
import io.milena.metadata.placement.LogSummary;
import io.milena.network.ManualClock;
import io.milena.node.Await;
import io.milena.replication.FollowerPosition;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.actor.comparison.ElectionContext;
import io.milena.replication.actor.comparison.LogSummaries;
import io.milena.replication.actor.dispatch.NodeDispatchers;
import io.milena.replication.actor.proposals.IsrProposalContext;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.scrub.PeerReader;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.replication.actor.scrub.ScrubSettings;
import io.milena.replication.actor.scrub.ScrubStatus;
import io.milena.replication.actor.scrub.Scrubber;
import io.milena.replication.liveness.PeerLinks;
import io.milena.storage.Batches;
import io.milena.storage.ForgedLogs;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.scrub.VerifiedBatches;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that replicas are created, moved between sets and removed according to node 1's images. */
@Timeout(120)
class LocalReplicasTest {

  private static final int NODE = 1;
  private static final Duration LAG_MAX = Duration.ofMillis(500);
  private static final Uuid TOPIC = new Uuid(5, 5);
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final ConfigResource TOPIC_CONFIG =
      new ConfigResource(ConfigResource.Type.TOPIC, "t");
  private static final String LOG_FILE = "t-0/00000000000000000000.log";
  private static final String MINIMUM = "min.insync.replicas";

  @TempDir Path directory;
  private ActorTestKit testKit;
  private ExecutorService threads;
  private ExecutorService opener;
  private LogDirectory logs;
  private List<LogDirectory> moreLogs = List.of();
  private LocalReplicas replicas;
  private final TaskFailures failures = new TaskFailures(Clock.system());
  private final AtomicInteger comparisons = new AtomicInteger();
  private int incarnation;
  private volatile MetadataImage image = MetadataImage.EMPTY;
  private final Queue<MetadataCommand.ChangeInSyncReplicas> proposals =
      new ConcurrentLinkedQueue<>();
  private volatile boolean deciding;

  /** Keeps node 2 in the ISR however long a test takes, although that node never fetches. */
  private volatile boolean keepsIsr;

  /** Logs are opened once this is complete. */
  private volatile CompletableFuture<Void> mayOpen = CompletableFuture.completedFuture(null);

  /** By default, the other node has the first two records, and has verified them. */
  private volatile PeerReader peer =
      (_, _, _, _, _) -> new VerifiedBatches(0, 2, 2, false, ByteBuffer.allocate(0));

  @BeforeEach
  void start() {
    testKit = NodeDispatchers.testKit();
    threads = Executors.newCachedThreadPool();
    opener = Executors.newSingleThreadExecutor();
    open();
    apply(
        new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 1, 3, false)),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 3));
  }

  /** Starts an incarnation of the node, with no topics yet. */
  private void open() {
    openUnregistered();
    apply(node(1), node(2));
  }

  private void openUnregistered() {
    incarnation++;
    logs = LogDirectory.open(directory);
    List<LogDirectory> all = Stream.concat(Stream.of(logs), moreLogs.stream()).toList();
    replicas =
        LocalReplicas.start(
            new ReplicaContext(
                NODE,
                new Uuid(1, NODE),
                LogDirectories.of(
                    all.stream().map(LogDirectory::path).toList(), all, false, List.of()),
                (now, _) -> new ReplicaConfig(LogConfig.of(Map.of()), minInSyncReplicas(now)),
                new ReplicaContext.Intervals(
                    Duration.ofHours(1), Duration.ofHours(1), Duration.ofHours(1)),
                new CleanerSettings(false, 1, Duration.ofHours(1), 1 << 20, 1e9),
                1_000_000_000,
                Clock.system(),
                ReplicaThreads.of(
                    task -> {
                      var _ = mayOpen.thenRunAsync(task, opener);
                    },
                    threads,
                    threads,
                    Clock.system()),
                TestMemory.ofNode().openState("producers"),
                failures),
            new LocalReplicas.Spawner() {
              @Override
              public <T> ActorRef<T> spawn(Behavior<T> behavior, String name) {
                return testKit.spawn(behavior, name + "-" + incarnation);
              }
            },
            new IsrProposalContext(
                new DecidingMetadata(), () -> 1, LAG_MAX, new PeerLinks(Duration.ofHours(1))),
            new ScrubContext(
                new ScrubSettings(Duration.ZERO, 1L << 30),
                directory.resolve("scrub-cursor"),
                (node, topicId, partition, offset, withBytes) ->
                    peer.read(node, topicId, partition, offset, withBytes)),
            new ElectionContext(
                (_, _, partitions) -> summarizeEmptyLogs(partitions), () -> Duration.ofHours(1)));
    image = MetadataImage.EMPTY;
  }

  /** Responds to an election for the other nodes, unless one of them had all committed records. */
  private List<LogSummaries.Response> summarizeEmptyLogs(List<TopicPartitions> partitions)
      throws IOException {
    if (!setOfPartition().eligibleReplicas().equals(List.of(NODE))) {
      throw new IOException("no other node runs");
    }
    comparisons.incrementAndGet();
    var empty =
        new LogSummary(0, 0, List.of(), LogSummary.Position.NONE, LogSummary.Condition.VALID);
    return Collections.nCopies(
        partitions.getFirst().partitions().size(), new LogSummaries.Response(empty));
  }

  private static LogCapture captureLossHandling() throws ClassNotFoundException {
    return LogCapture.of(Class.forName("io.milena.replication.actor.opening.LossHandling"));
  }

  private void restart() throws IOException {
    restart(() -> {});
  }

  private void restart(WhileDown whileDown) throws IOException {
    replicas.close((_, _) -> {});
    logs.close();
    whileDown.run();
    open();
  }

  /** An action on the directory of a stopped node. */
  private interface WhileDown {
    void run() throws IOException;
  }

  @AfterEach
  void stop() {
    replicas.abandon();
    testKit.shutdownTestKit();
    opener.close();
    threads.shutdownNow();
    threads.close(); // Waits for threads that still write to the directory.
  }

  private static int minInSyncReplicas(MetadataImage image) {
    return Integer.parseInt(image.overrides(TOPIC_CONFIG).getOrDefault(MINIMUM, "1"));
  }

  private static MetadataRecord node(int id) {
    return new MetadataRecord.NodeRegistered(
        new NodeImage(
            id,
            new Uuid(1, id),
            id,
            List.of(),
            new NodeImage.ClusterAddress("localhost", 19092),
            Optional.empty(),
            List.of(),
            false,
            false,
            false,
            Map.of(),
            0,
            NodeRole.COMBINED));
  }

  private static ReplicaSetImage set(
      int id, List<Integer> replicas, int leader, int epoch, boolean detached) {
    return TestReplicaSets.of(id, replicas, leader, epoch, replicas)
        .partitionEpoch(epoch)
        .detached(detached)
        .build();
  }

  private synchronized void apply(MetadataRecord... records) {
    MetadataReplay.Applied applied =
        MetadataReplay.apply(image, image.appliedIndex() + 1, List.of(records));
    image = applied.image();
    replicas.listener().onImage(applied.delta(), image);
  }

  /** The quorum leader can request a drain before this node has applied the new topic. */
  @Test
  void drainPausesAReplicaThatIsAssignedAndOpenedLater() throws Exception {
    Uuid later = new Uuid(6, 6);
    mayOpen = new CompletableFuture<>();
    CompletableFuture<Boolean> drained =
        replicas
            .drains()
            .drain(new Handover(0, 3, NODE, 2, List.of(new TopicPartitions(later, List.of(0)))));
    assertThat(drained).isNotDone();

    apply(new MetadataRecord.TopicCreated("later", later, false, List.of(0)));
    mayOpen.complete(null);
    assertThat(drained.get()).isTrue();

    Replica replica = replicas.find(new TopicPartition("later", 0));
    CompletionStage<AppendOutcome> paused =
        replica.append(LogFixtures.batch(1, 1, 10), -1, AppendOrigin.CLIENT, (short) 1, 30_000);
    apply(new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 2, 4, false)));
    assertThat(paused.toCompletableFuture().get()).isInstanceOf(AppendOutcome.Rejected.class);
  }

  /**
   * A node that catches up from a snapshot sees the deletion and the creation at once. If it
   * handled the new topic first, removing the old topic used to delete the new directory.
   */
  @Test
  void topicsDeletedAndRecreatedInOneImageHaveTheirLogs() throws Exception {
    int count = 8; // The processing order is arbitrary.
    MetadataRecord[] old = new MetadataRecord[count];
    MetadataRecord[] changes = new MetadataRecord[2 * count];
    for (int i = 0; i < count; i++) {
      old[i] = new MetadataRecord.TopicCreated("n" + i, new Uuid(6, i), false, List.of(0));
      changes[2 * i] = new MetadataRecord.TopicDeleted(new Uuid(6, i));
      changes[2 * i + 1] =
          new MetadataRecord.TopicCreated("n" + i, new Uuid(7, i), false, List.of(0));
    }
    apply(old);
    awaitTrue(() -> lead(count));

    apply(changes);

    awaitTrue(() -> lead(count));
    for (int i = 0; i < count; i++) {
      assertThat(ForgedLogs.manifest(directory.resolve("n" + i + "-0")).topicId())
          .isEqualTo(new Uuid(7, i));
    }
  }

  /** A starting node replays its metadata history. */
  @Test
  void topicsCreatedAndDeletedBeforeRegistrationLeaveNoFiles() throws Exception {
    replicas.close((_, _) -> {});
    logs.close();
    openUnregistered();

    apply(
        new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 1, 4, false)),
        new MetadataRecord.TopicCreated("gone", new Uuid(9, 1), false, List.of(0)));
    assertThat(replicas.all()).isEmpty();
    apply(
        new MetadataRecord.TopicDeleted(new Uuid(9, 1)),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
    apply(node(1), node(2));

    assertThat(replicas.all()).hasSize(2);
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 4));
    assertThat(directory.resolve("gone-0")).doesNotExist();
  }

  /** The checkpoint entries under this name refer to the log of the deleted topic. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void topicRecreatedWhileNodeWasDownReportsNoDataLoss(boolean startsWithTheOldOne)
      throws Exception {
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    restart();

    if (startsWithTheOldOne) {
      apply(
          new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 1, 4, false)),
          new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
      awaitTrue(() -> hasRole(ReplicaRole.LEADER, 4));
      apply(new MetadataRecord.TopicDeleted(TOPIC));
    }
    apply(
        new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 1, 5, false)),
        new MetadataRecord.TopicCreated("t", new Uuid(8, 8), false, List.of(0, 0)));
    replicas.startup().removeStrays();

    replicas.startup().allOpened().toCompletableFuture().join();
    assertThat(replicas.find(PARTITION).view().role()).isNotEqualTo(ReplicaRole.OFFLINE);
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 5));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void logThatHasLostRecordsIsClosedUntilItIsRepaired() throws Exception {
    Path open = Path.of("/proc/self/fd");
    assumeTrue(Files.isDirectory(open), "this system does not list open files");
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    Path log = directory.resolve("t-0").toRealPath();
    restart(() -> Utils.delete(log.toFile()));

    apply(
        new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 1, 4, false)),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
    replicas.startup().allOpened().toCompletableFuture().join();

    assertThat(replicas.find(PARTITION).view().role()).isEqualTo(ReplicaRole.OFFLINE);
    assertThat(log).as("it was recreated").exists();
    try (Stream<Path> files = Files.list(open)) {
      assertThat(files.map(LocalReplicasTest::target).filter(file -> file.startsWith(log)))
          .isEmpty();
    }
  }

  private static Path target(Path link) {
    try {
      return link.toRealPath();
    } catch (IOException closedMeanwhile) {
      return link;
    }
  }

  private boolean lead(int count) {
    for (int i = 0; i < count; i++) {
      Replica replica = replicas.find(new TopicPartition("n" + i, 0));
      if (replica == null || replica.view().role() != ReplicaRole.LEADER) {
        return false;
      }
    }
    return true;
  }

  private boolean hasRole(ReplicaRole role, int leaderEpoch) {
    Replica replica = replicas.find(PARTITION);
    return replica != null
        && replica.view().role() == role
        && replica.view().leaderEpoch() == leaderEpoch;
  }

  /** Processes commands immediately on the caller's thread. A test must enable it explicitly. */
  private final class DecidingMetadata implements MetadataService {
    @Override
    public MetadataImage image() {
      return image;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
      if (!deciding || (keepsIsr && command instanceof MetadataCommand.ChangeInSyncReplicas)) {
        return CompletableFuture.failedFuture(new TimeoutException("no controller is available"));
      }
      synchronized (LocalReplicasTest.this) {
        if (command instanceof MetadataCommand.ChangeInSyncReplicas proposal) {
          proposals.add(proposal);
        }
        Decision<?> decision =
            MetadataCore.decide(image, command, new DecisionContext(Map.of(), Uuid::randomUuid));
        if (!decision.records().isEmpty()) {
          apply(decision.records().toArray(MetadataRecord[]::new));
        }
        return CompletableFuture.completedFuture((R) decision.reply());
      }
    }

    @Override
    public void subscribe(MetadataListener listener) {
      throw new UnsupportedOperationException();
    }
  }

  private List<Integer> isr() {
    return image.replicaSets().get(0).isr();
  }

  /** Reports that the given incarnation of node 2 has caught up on a partition. */
  private void caughtUp(int partition, long nodeEpoch) {
    Replica replica = replicas.find(new TopicPartition("t", partition));
    ReplicaView view = replica.view();
    long end = view.log().logEndOffset();
    replica.onFollowerPosition(
        new FollowerPosition(
            2, nodeEpoch, view.leaderEpoch(), 0, 0, end, end, Clock.system().monotonicNanos()));
  }

  private static void awaitTrue(BooleanSupplier condition) {
    Await.await("the replicas reach the expected state")
        .pollInterval(Duration.ofMillis(1))
        .until(condition::getAsBoolean);
  }

  private AppendOutcome append() {
    return replicas
        .find(PARTITION)
        .append(
            MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1L, null, new byte[9])),
            -1,
            AppendOrigin.CLIENT,
            (short) 1,
            30_000)
        .toCompletableFuture()
        .join();
  }

  @Test
  void replicaFollowsItsPartitionToAnotherSet() {
    Replica before = replicas.find(PARTITION);
    apply(
        new MetadataRecord.ReplicaSetChanged(set(7, List.of(1, 2), 1, 4, true)),
        new MetadataRecord.PartitionsMoved(TOPIC, Map.of(0, 7)));
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 4));
    assertThat(replicas.find(PARTITION)).isSameAs(before);
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);

    apply(new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 2, 9, false)));
    assertThat(hasRole(ReplicaRole.LEADER, 4)).as("another node manages its old set").isTrue();
    apply(new MetadataRecord.ReplicaSetChanged(set(7, List.of(1, 2), 2, 5, true)));
    awaitTrue(() -> !hasRole(ReplicaRole.LEADER, 4));
    awaitTrue(() -> replicas.find(PARTITION).view().leaderEpoch() == 5);
  }

  /**
   * In simulation seed 3931, a leader committed records under a lower minimum that arrived in the
   * image that deposed it. Its successor, an eligible replica, lacked those records.
   */
  @Test
  void leaderDeposedAsMinIsrDecreasesCommitsNothingMore() {
    ReplicaSetImage alone =
        TestReplicaSets.of(0, List.of(1, 2), 1, 3, List.of(1))
            .state(2, ReplicaState.ELIGIBLE)
            .partitionEpoch(4)
            .build();
    apply(
        new MetadataRecord.ConfigsChanged(TOPIC_CONFIG, Map.of(MINIMUM, Optional.of("2"))),
        new MetadataRecord.ReplicaSetChanged(alone));
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    assertThat(replicas.find(PARTITION).view().highWatermark()).isZero();

    apply(
        new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 2, 4, false)),
        new MetadataRecord.ConfigsChanged(TOPIC_CONFIG, Map.of(MINIMUM, Optional.of("1"))));
    awaitTrue(() -> hasRole(ReplicaRole.FOLLOWER, 4));
    assertThat(replicas.find(PARTITION).view().highWatermark()).isZero();

    apply(new MetadataRecord.ReplicaSetChanged(set(0, List.of(1), 1, 5, false)));
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 1);
  }

  @Test
  void replicaWhoseSetLeavesThisNodeOutIsRemovedAndCanComeBackEmpty() {
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    apply(
        new MetadataRecord.ReplicaSetChanged(set(7, List.of(1, 2), 1, 4, true)),
        new MetadataRecord.PartitionsMoved(TOPIC, Map.of(0, 7)));
    apply(new MetadataRecord.ReplicaSetChanged(set(7, List.of(2), 2, 5, false)));
    assertThat(replicas.find(PARTITION)).isNull();
    assertThat(replicas.find(new TopicPartition("t", 1))).isNotNull();
    awaitTrue(() -> !Files.exists(directory.resolve("t-0")));

    apply(
        new MetadataRecord.ReplicaSetChanged(set(8, List.of(2, 1), 1, 6, true)),
        new MetadataRecord.PartitionsMoved(TOPIC, Map.of(0, 8)));
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 6));
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isZero();
    assertThat(catchThrowable(this::append)).isNull();
  }

  @Test
  void logThatWasDeletedAtStartupAndCreatedAgainReportsNoLossAfterACrash() throws Exception {
    appendFourBatches();
    caughtUp(0, 2);
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 4);
    replicas.close((_, _) -> {});
    logs.close();
    MetadataImage moved =
        MetadataReplay.apply(
                image,
                image.appliedIndex() + 1,
                List.of(new MetadataRecord.ReplicaSetChanged(set(0, List.of(2), 2, 4, false))))
            .image();
    open();
    image = moved;
    apply(node(2));
    replicas.startup().removeStrays();
    awaitTrue(() -> !Files.exists(directory.resolve("t-0")));
    apply(
        new MetadataRecord.ReplicaSetChanged(set(8, List.of(2, 1), 2, 5, true)),
        new MetadataRecord.PartitionsMoved(TOPIC, Map.of(0, 8)));
    awaitFollower();

    replicas.abandon();
    logs.close();
    open();
    apply(
        new MetadataRecord.ReplicaSetChanged(set(8, List.of(2, 1), 2, 6, true)),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(8)));

    replicas.startup().allOpened().toCompletableFuture().join();
    assertThat(replicas.find(PARTITION).view().role()).isNotEqualTo(ReplicaRole.OFFLINE);
    awaitFollower();
  }

  @Test
  void replicaWhosePartitionJoinsASetWithoutThisNodeIsRemoved() {
    apply(
        new MetadataRecord.ReplicaSetChanged(set(3, List.of(2), 2, 5, false)),
        new MetadataRecord.PartitionsMoved(TOPIC, Map.of(0, 3)));
    assertThat(replicas.find(PARTITION)).isNull();
    awaitTrue(() -> !Files.exists(directory.resolve("t-0")));
    assertThat(Files.exists(directory.resolve("t-1"))).isTrue();
  }

  @Test
  void aFollowerThatFallsBehindLeavesTheIsrAndComesBackWithEveryPartitionOfTheSet() {
    deciding = true;
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    caughtUp(1, 2);
    // The review detects that the follower has no records of partition 0.
    awaitTrue(() -> isr().equals(List.of(1)));
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 1);
    assertThat(proposals.peek().isr()).containsExactly(new MetadataCommand.InSyncReplica(1, 1));

    proposals.clear();
    awaitTrue(() -> {
      caughtUp(1, 2);
      caughtUp(0, 2);
      return isr().equals(List.of(1, 2));
    });
    assertThat(proposals.peek().isr())
        .containsExactly(
            new MetadataCommand.InSyncReplica(1, 1), new MetadataCommand.InSyncReplica(2, 2));
    proposals.clear();
    // The follower stops fetching but has all records, so it stays in sync across reviews.
    LockSupport.parkNanos(LAG_MAX.multipliedBy(3).toNanos());
    assertThat(isr()).containsExactly(1, 2);
    assertThat(proposals).isEmpty();
  }

  @Test
  void readerCannotTriggerRepairOfReplicaThatProducersNeed() {
    apply(new MetadataRecord.ReplicaSetChanged(set(0, List.of(1), 1, 4, false)));
    assertThat(replicas.find(PARTITION).onCorruptRead(0)).isFalse();
  }

  @Test
  void scrubResumesAtItsCursorAndReportsCorruptionOfTheOnlyReplica() throws Exception {
    apply(new MetadataRecord.ReplicaSetChanged(set(0, List.of(1), 1, 4, false)));
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 4));
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    Path log = directory.resolve("t-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(log);
    bytes[bytes.length - 1] ^= 1;
    // An earlier incarnation has stopped after partition 0 in a pass that an operator requested.
    Files.writeString(directory.resolve("scrub-cursor"), "0\n5\n0\ntrue\ntrue\nt\n1\n0\n77\n0\n");
    restart(() -> {});
    apply(
        new MetadataRecord.ReplicaSetChanged(set(0, List.of(1), 1, 5, false)),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
    replicas.startup().allOpened().toCompletableFuture().get();
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, 5));
    Files.write(log, bytes);
    Scrubber scrubber = replicas.scrubber();
    scrubber.start();
    awaitTrue(() -> !scrubber.status().running());
    assertThat(scrubber.status())
        .returns(77L, ScrubStatus::passBytes)
        .returns(0, ScrubStatus::unrepaired);

    scrubber.requestPass();
    awaitTrue(() -> !scrubber.status().running());
    assertThat(scrubber.status())
        .returns(1L, ScrubStatus::corruptionsTotal)
        .returns(1, ScrubStatus::unrepaired);
    assertThat(replicas.all())
        .filteredOn(Replica::hasUnrepairedCorruption)
        .map(Replica::partition)
        .containsExactly(PARTITION);
    assertThat(hasRole(ReplicaRole.LEADER, 5)).isTrue();
    assertThat(log).hasBinaryContent(bytes);
    replicas.close((_, _) -> {});
    assertThat(Files.readAllLines(directory.resolve("scrub-cursor")).get(3)).isEqualTo("false");
  }

  @Test
  void scrubWaitsForReplicaThatItsRepairTakesOffline() throws Exception {
    appendSealedSegment();
    byte[] bytes = appendFourBatches();
    bytes[bytes.length * 3 / 4 - 1] ^= 1;
    Files.write(directory.resolve(LOG_FILE), bytes);
    keepsIsr = true;
    deciding = true;
    replicas.startup().reportOffline();
    mayOpen = new CompletableFuture<>();
    Scrubber scrubber = replicas.scrubber();

    scrubber.requestPass();
    scrubber.start();
    awaitTrue(() -> setOfPartition().offline().contains(NODE));
    mayOpen.complete(null);

    awaitTrue(() -> !scrubber.status().running());
    assertThat(scrubber.status())
        .returns(1L, ScrubStatus::repairsTotal)
        .returns(0, ScrubStatus::skipped);
  }

  @Test
  void scrubSkipsAndNamesReplicaThatIsAlreadyOffline() throws Exception {
    loseFirstSegmentWithCorruptLeader(false);
    ReplicaHandle other = (ReplicaHandle) replicas.find(new TopicPartition("t", 1));
    awaitTrue(other::isServing);
    Scrubber scrubber = replicas.scrubber();
    try (LogCapture logged = LogCapture.of(Scrubber.class)) {
      scrubber.requestPass();
      scrubber.start();
      awaitTrue(() -> !scrubber.status().running());
      assertThat(logged.contains("Scrubbing skipped t-0 from offset 0 on")).isTrue();
    }
    assertThat(scrubber.status().skipped()).isOne();
  }

  @Test
  void moveBetweenDirectoriesStartsTheRepairOfCorruptionAndThenSucceeds(@TempDir Path target)
      throws Exception {
    for (int i = 0; i < 3; i++) {
      assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    }
    Path log = directory.resolve(LOG_FILE);
    byte[] intact = Files.readAllBytes(log);
    int batchBytes = intact.length / 3;
    peer =
        (_, _, _, offset, _) ->
            new VerifiedBatches(
                0,
                3,
                3,
                false,
                ByteBuffer.wrap(
                    Arrays.copyOfRange(intact, (int) offset * batchBytes, intact.length)));
    try (LogDirectory second = LogDirectory.open(target)) {
      moreLogs = List.of(second);
      restart();
      apply(
          new MetadataRecord.ReplicaSetChanged(set(0, List.of(1, 2), 1, 4, false)),
          new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
      awaitTrue(() -> hasRole(ReplicaRole.LEADER, 4));
      byte[] corrupt = intact.clone();
      corrupt[2 * batchBytes - 1] ^= 1;
      Files.write(log, corrupt);

      replicas.moves().request(PARTITION, target.toString(), Long.MAX_VALUE);
      awaitTrue(() -> replicas.moves().hasFailed(PARTITION) && replicas.moves().moving().isEmpty());
      awaitTrue(() -> replicas.scrubber().status().repairsTotal() == 1);

      replicas.moves().request(PARTITION, target.toString(), Long.MAX_VALUE);
      awaitTrue(() -> replicas.moves().moving().isEmpty());
      assertThat(replicas.moves().hasFailed(PARTITION)).isFalse();
      assertThat(target.resolve(LOG_FILE)).hasBinaryContent(intact);
      replicas.close((_, _) -> {});
    }
  }

  private ReplicaSetImage setOfPartition() {
    return image.replicaSetOf(image.topic(TOPIC).partitions().get(0));
  }

  @Test
  void leaderWithCorruptRecordThatNoOtherNodeHasTruncatesAndFollows() throws Exception {
    for (int i = 0; i < 4; i++) {
      assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    }
    Path log = directory.resolve("t-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(log);
    bytes[bytes.length * 3 / 4 - 1] ^= 1;
    Files.write(log, bytes);
    Replica replica = replicas.find(PARTITION);
    assertThat(replica.repair(1).toCompletableFuture().get()).isEqualTo(RepairOutcome.VALID);
    keepsIsr = true;
    deciding = true;
    replicas.startup().reportOffline();
    assertThat(hasRole(ReplicaRole.LEADER, 3)).as("that record is valid").isTrue();

    assertThat(replica.onCorruptRead(2)).as("another is in sync").isTrue();
    awaitTrue(() ->
        replica.view().role() == ReplicaRole.FOLLOWER
            && replica.view().leaderEpoch() == setOfPartition().leaderEpoch());
    assertThat(replica.view().log().logEndOffset()).isEqualTo(2);
    assertThat(setOfPartition())
        .returns(2, ReplicaSetImage::leader)
        .returns(List.of(2), ReplicaSetImage::isr)
        .returns(List.of(), ReplicaSetImage::offline)
        .returns(true, ReplicaSetImage::detached);
    assertThat(image.replicaSets().get(0).leader()).as("of the other partition").isEqualTo(1);

    // The corruption was reported twice, and the second report was delayed.
    long before = image.appliedIndex();
    var late =
        new MetadataCommand.ReportOffline(
            1, 1, List.of(new TopicPartitions(TOPIC, List.of(0))), true);
    assertThat(new DecidingMetadata().submit(late)).isCompleted();
    assertThat(image.appliedIndex()).isGreaterThan(before);
    awaitTrue(() -> setOfPartition().offline().isEmpty());
  }

  /** Appends four batches of the same size, and returns the contents of the log file. */
  private byte[] appendFourBatches() throws IOException {
    for (int i = 0; i < 4; i++) {
      assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    }
    return Files.readAllBytes(directory.resolve(LOG_FILE));
  }

  /** Restarts the node with a recovery that finds the second of four batches corrupt. */
  private void recoverCorruptLog(ReplicaSetImage set) throws IOException {
    restart(this::corruptSecondBatch);
    joinAfterRecovery(set);
  }

  private void corruptSecondBatch() throws IOException {
    Path log = directory.resolve(LOG_FILE);
    byte[] bytes = Files.readAllBytes(log);
    bytes[bytes.length / 2 - 1] ^= 1;
    Files.write(log, bytes);
    ForgedLogs.append(log.getParent(), new ManifestEvent.DamageRecorded(LogManifest.NONE, 0));
  }

  private void joinAfterRecovery(ReplicaSetImage set) {
    keepsIsr = true;
    deciding = true;
    apply(
        new MetadataRecord.ReplicaSetChanged(set),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
    replicas.startup().reportOffline();
  }

  private void awaitFollower() {
    awaitTrue(() -> hasRole(ReplicaRole.FOLLOWER, setOfPartition().leaderEpoch()));
  }

  /** Returns a replica of four batches whose third batch is corrupt. */
  private static PeerReader corruptInThirdBatch(byte[] log) {
    int batchBytes = log.length / 4;
    return (_, _, _, offset, _) ->
        new VerifiedBatches(
            0,
            4,
            2,
            true,
            ByteBuffer.wrap(log, (int) offset * batchBytes, (2 - (int) offset) * batchBytes));
  }

  @Test
  void recoveredLogIsRepairedInPlaceOnceTheLeaderResponds() throws Exception {
    byte[] original = appendFourBatches();
    peer =
        (_, _, _, _, _) -> {
          peer = corruptInThirdBatch(original);
          throw new IOException("the log is not open yet");
        };

    recoverCorruptLog(set(0, List.of(1, 2), 2, 4, false));

    awaitFollower();
    assertThat(directory.resolve(LOG_FILE)).hasBinaryContent(original);
  }

  @Test
  void recoveredLogIsRepairedInPlaceBeforeAGapThatAMachineCrashHasLeft() throws Exception {
    appendSealedSegment();
    appendSealedSegment();
    appendFourBatches();
    byte[] original = Files.readAllBytes(directory.resolve(LOG_FILE));
    PeerReader ofFirstSegment = corruptInThirdBatch(original);
    peer =
        (node, topicId, partition, offset, withBytes) ->
            offset < 4
                ? ofFirstSegment.read(node, topicId, partition, offset, withBytes)
                : new VerifiedBatches(0, 12, 12, false, ByteBuffer.allocate(0));
    restart(() -> {
      Path second = LogFiles.file(directory.resolve("t-0"), 4, LogFiles.LOG);
      Files.write(second, Arrays.copyOf(Files.readAllBytes(second), original.length / 2));
      try (LogDirectory crashed = LogDirectory.open(directory)) {
        ForgedLogs.setRecoveryPoint(directory.resolve("t-0"), 4);
        crashed.markInUse();
      }
      corruptSecondBatch();
    });

    joinAfterRecovery(set(0, List.of(1, 2), 2, 4, false));

    awaitFollower();
    assertThat(directory.resolve(LOG_FILE)).hasBinaryContent(original);
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isEqualTo(6);
  }

  @Test
  void recoveredLogIsTruncatedIfTheLeaderHasOtherValidBatches() throws Exception {
    appendFourBatches();
    recoverCorruptLog(set(0, List.of(1, 2), 2, 4, false));
    awaitFollower();
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isEqualTo(1);
  }

  @Test
  void recoveredLogKeepsItsRecordsIfTheLeaderIsCorruptToo() throws Exception {
    appendFourBatches();
    peer = (_, _, _, _, _) -> new VerifiedBatches(0, 4, 1, true, ByteBuffer.allocate(0));
    recoverCorruptLog(set(0, List.of(1, 2), 2, 4, false));
    awaitFollower();
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isEqualTo(4);
    awaitTrue(() -> replicas.scrubber().status().unrepaired() == 1);
  }

  @Test
  void corruptionOfReplicaThatHasLeftTheNodeIsNotCounted() throws Exception {
    appendFourBatches();
    peer = (_, _, _, _, _) -> new VerifiedBatches(0, 4, 1, true, ByteBuffer.allocate(0));
    recoverCorruptLog(set(0, List.of(1, 2), 2, 4, false));
    awaitTrue(() -> replicas.scrubber().status().unrepaired() == 1);
    assertThat(failures.current())
        .anyMatch(it -> it.task().startsWith("The repair of " + PARTITION));
    ReplicaHandle replica = (ReplicaHandle) replicas.find(PARTITION);

    int setId = setOfPartition().id();
    int epoch = setOfPartition().leaderEpoch() + 1;
    apply(new MetadataRecord.ReplicaSetChanged(set(setId, List.of(2), 2, epoch, true)));
    awaitTrue(() -> !replica.isServing());

    assertThat(replicas.scrubber().status().unrepaired()).isZero();
    assertThat(failures.current()).noneMatch(it -> it.task().startsWith("The repair of"));
  }

  @Test
  void recoveredLogOfTheLastInSyncReplicaIsRepairedWhileItLeads() throws Exception {
    byte[] original = appendFourBatches();
    apply(new MetadataRecord.ReplicaSetChanged(withOnlyThisNodeInSync()));
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 4);
    peer = corruptInThirdBatch(original);

    recoverCorruptLog(withOnlyThisNodeInSync());

    awaitTrue(() -> replicas.scrubber().status().repairsTotal() == 1);
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, setOfPartition().leaderEpoch()));
    assertThat(directory.resolve(LOG_FILE)).hasBinaryContent(original);
  }

  /** Appends four batches and rolls the segment. */
  private void appendSealedSegment() throws Exception {
    appendFourBatches();
    roll((ReplicaHandle) replicas.find(PARTITION));
  }

  /** The cleaner rolls a segment that has exceeded its maximum compaction lag. */
  private static void roll(ReplicaHandle replica) throws Exception {
    ReplicaConfig config = replica.config();
    reconfigure(replica, LogConfig.of(Map.of("max.compaction.lag.ms", "1")));
    replica.ask(
        new ReplicaCommand.PlanCompaction(
            System.currentTimeMillis() + 1_000, new CompletableFuture<>()));
    reconfigure(replica, config.log());
  }

  private static void reconfigure(ReplicaHandle replica, LogConfig log) {
    ReplicaConfig config = new ReplicaConfig(log, replica.config().minInSyncReplicas());
    TestReplicas.configure(replica, config);
    replica.tell(new ReplicaCommand.Reconfigure(config));
  }

  private void restartWithoutFirstSegment(ReplicaSetImage set) throws Exception {
    appendSealedSegment();
    appendFourBatches();
    restart(() -> Files.delete(directory.resolve(LOG_FILE)));
    joinAfterRecovery(set);
  }

  @Test
  void replicaWithoutItsFirstSegmentLeavesTheIsrAndIsCopiedAgain() throws Exception {
    restartWithoutFirstSegment(set(0, List.of(1, 2), 2, 4, false));
    awaitFollower();
    assertThat(setOfPartition().isr()).containsExactly(2);
    assertThat(replicas.find(PARTITION).view().log().logStartOffset()).isZero();
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"deleted, true", "truncated, true", "stopped, true", "stopped, false"})
  void lostRecordsAreCountedAndListedAfterTheirRepair(String how, boolean hasOthers)
      throws Exception {
    if (how.equals("stopped")) {
      restartWithoutFirstSegment(
          hasOthers ? set(0, List.of(1, 2), 2, 4, false) : set(0, List.of(1), 1, 4, false));
    } else {
      appendSealedSegment();
      appendFourBatches();
      keepsIsr = true;
      deciding = true;
      replicas.startup().reportOffline();
      if (how.equals("deleted")) {
        Files.delete(directory.resolve(LOG_FILE));
      } else {
        Files.write(directory.resolve(LOG_FILE), new byte[0]);
      }
      replicas.maintenance().maintain();
    }

    awaitTrue(() -> replicas.scrubber().status().corruptionsTotal() > 0);
    awaitTrue(() -> ((ReplicaHandle) replicas.find(PARTITION)).isServing());
    assertThat(failures.current())
        .anyMatch(it -> it.task().equals("The integrity check") && it.cause().contains("t-0"));
  }

  /** Loses the first of two segments, and waits until the leader has reported a corrupt log. */
  private void loseFirstSegmentWithCorruptLeader(boolean isRunning) throws Exception {
    CompletableFuture<Void> verified = new CompletableFuture<>();
    peer =
        (_, _, _, offset, _) -> {
          if (offset == 4) {
            verified.complete(null);
          }
          return new VerifiedBatches(0, 8, offset < 4 ? 4 : 6, offset >= 4, ByteBuffer.allocate(0));
        };
    if (isRunning) {
      appendSealedSegment();
      appendFourBatches();
      keepsIsr = true;
      deciding = true;
      replicas.startup().reportOffline();
      Files.delete(directory.resolve(LOG_FILE));
      replicas.maintenance().maintain();
    } else {
      restartWithoutFirstSegment(set(0, List.of(1, 2), 2, 4, false));
    }
    awaitTrue(verified::isDone);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replicaWithoutASegmentFileKeepsAndServesItsRecordsUntilTheLeaderIsValid(boolean isRunning)
      throws Exception {
    loseFirstSegmentWithCorruptLeader(isRunning);

    assertThat(setOfPartition().offline()).containsExactly(NODE);
    VerifiedBatches forLeader = replicas.readForPeer(TOPIC, PARTITION, 6, true);
    assertThat(forLeader.nextOffset()).isEqualTo(8);
    assertThat(forLeader.bytes().hasRemaining()).isTrue();

    peer = (_, _, _, _, _) -> new VerifiedBatches(0, 8, 8, false, ByteBuffer.allocate(0));
    awaitFollower();
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isZero();
  }

  @Test
  void replicaThatWaitsForAValidLeaderKeepsWaitingIfTheLeadersMachineCrashes() throws Exception {
    loseFirstSegmentWithCorruptLeader(false);
    ReplicaSetImage set = setOfPartition();
    apply(
        new MetadataRecord.ReplicaSetChanged(
            TestReplicaSets.of(
                    set.id(),
                    set.replicas(),
                    ReplicaSetImage.NO_LEADER,
                    set.leaderEpoch() + 1,
                    List.of())
                .state(2, ReplicaState.RESTARTED)
                .replica(NODE, it -> it.withOffline(true))
                .partitionEpoch(set.leaderEpoch() + 1)
                .detached(true)
                .build()));

    List<TopicPartitions> partition = List.of(new TopicPartitions(TOPIC, List.of(0)));
    LogSummary summary =
        Await.await("the replica takes part in the election")
            .ignoreException(IOException.class)
            .until(() -> replicas.summarize(0, partition).getFirst().summary(), Objects::nonNull);

    assertThat(summary.condition()).isEqualTo(LogSummary.Condition.INCOMPLETE);
    assertThat(summary.logEndOffset()).isEqualTo(8);
    assertThat(setOfPartition().offline()).containsExactly(NODE);
  }

  @Test
  void replicaThatWaitsForAValidLeaderCanBeDeleted() throws Exception {
    loseFirstSegmentWithCorruptLeader(false);
    apply(new MetadataRecord.TopicDeleted(TOPIC));
    awaitTrue(() -> !Files.exists(directory.resolve("t-0")));
  }

  @Test
  void replicaThatWaitsForAValidLeaderKeepsItsRecordsIfNoOtherReplicaRemains() throws Exception {
    loseFirstSegmentWithCorruptLeader(false);
    ReplicaSetImage set = setOfPartition();
    List<Integer> self = List.of(NODE);
    apply(
        new MetadataRecord.ReplicaSetChanged(
            TestReplicaSets.of(
                    set.id(), self, ReplicaSetImage.NO_LEADER, set.leaderEpoch() + 1, self)
                .replica(NODE, it -> it.withState(ReplicaState.RESET).withOffline(true))
                .partitionEpoch(set.leaderEpoch() + 1)
                .detached(true)
                .build()));
    awaitTrue(() -> replicas.find(PARTITION).view().role() != ReplicaRole.OFFLINE);
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isEqualTo(8);
  }

  @Test
  void onlyReplicaWithoutItsFirstSegmentLogsTheLossAndKeepsTheRest() throws Exception {
    try (LogCapture logged = captureLossHandling()) {
      restartWithoutFirstSegment(set(0, List.of(1), 1, 4, false));
      awaitTrue(() -> hasRole(ReplicaRole.LEADER, 4));
      assertThat(logged.contains("records are missing at offset 0")).isTrue();
    }
    assertThat(replicas.find(PARTITION).view().log().logEndOffset()).isEqualTo(8);
  }

  private void restartAlone(int leaderEpoch, WhileDown whileDown) throws IOException {
    restart(whileDown);
    joinAfterRecovery(set(0, List.of(1), 1, leaderEpoch, false));
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, leaderEpoch));
  }

  private void appendInEpoch(int leaderEpoch) throws Exception {
    replicas
        .find(PARTITION)
        .append(LogFixtures.batch(1, 1, 10), leaderEpoch, AppendOrigin.CLIENT, (short) 1, 30_000)
        .toCompletableFuture()
        .get();
  }

  @ParameterizedTest
  @CsvSource({"deleted, 4", "emptied, 4", "halved, 5", "cut, 5", "all deleted, 0"})
  void onlyReplicaKeepsTheOffsetsOfItsLostEndFreeForARestore(String loss, long firstLost)
      throws Exception {
    appendSealedSegment();
    restartAlone(4, () -> {});
    appendInEpoch(4);
    appendInEpoch(4);
    Path first = directory.resolve(LOG_FILE);
    Path last = LogFiles.file(first.getParent(), 4, LogFiles.LOG);
    byte[] firstBackup = Files.readAllBytes(first);
    byte[] lastBackup = Files.readAllBytes(last);

    restartAlone(
        5,
        () -> {
          Files.delete(last);
          switch (loss) {
            case "emptied" -> Files.createFile(last);
            case "halved" -> Files.write(last, Arrays.copyOf(lastBackup, lastBackup.length / 2));
            case "cut" -> Files.write(last, Arrays.copyOf(lastBackup, lastBackup.length - 10));
            case "all deleted" -> Files.delete(first);
            default -> {}
          }
        });
    restartAlone(6, () -> {});
    LogView withGap = replicas.find(PARTITION).view().log();
    assertThat(withGap.logEndOffset()).isEqualTo(6);
    assertThatThrownBy(() -> withGap.readVerified(firstLost, 1, 6, true, new CheckBudget()))
        .isInstanceOf(CorruptSegmentException.class);
    appendInEpoch(6);

    try (LogCapture logged = captureLossHandling()) {
      restartAlone(
          7,
          () -> {
            Files.write(first, firstBackup);
            Files.write(last, lastBackup);
            Files.delete(last.resolveSibling(ManifestFile.NAME));
          });
      assertThat(logged.contains("Rebuilt the manifest of t-0")).isTrue();
    }
    assertThat(LogFixtures.readAll(replicas.find(PARTITION).view().log(), 0, 7, 1_000)).hasSize(7);
  }

  /**
   * A power failure can keep later writes and lose earlier ones, of which none was acknowledged.
   */
  @ParameterizedTest
  @CsvSource({
    "short file, true, 2",
    "zeros, true, 1",
    "flipped bit, true, 8",
    "short file, false, 8",
    "zeros, false, 8"
  })
  void onlyReplicaEndsAtAHoleThatAMachineCrashExplains(
      String hole, boolean hasMachineCrashed, long endOffset) throws Exception {
    restartAlone(4, () -> {});
    for (int i = 0; i < 8; i++) {
      ReplicaHandle replica = (ReplicaHandle) replicas.find(PARTITION);
      if (i == 4) {
        roll(replica);
      }
      var record = new SimpleRecord(1, "x".repeat(700).getBytes(StandardCharsets.UTF_8));
      replica
          .append(Batches.batch().of(record), 4, AppendOrigin.CLIENT, (short) 1, 30_000)
          .toCompletableFuture()
          .get();
    }

    restartAlone(
        5,
        () -> {
          byte[] bytes = Files.readAllBytes(directory.resolve(LOG_FILE));
          switch (hole) {
            case "zeros" -> Arrays.fill(bytes, bytes.length / 4, 1024, (byte) 0);
            case "flipped bit" -> bytes[bytes.length / 2 - 1] ^= 1;
            default -> bytes = Arrays.copyOf(bytes, bytes.length / 2);
          }
          Files.write(directory.resolve(LOG_FILE), bytes);
          ForgedLogs.append(directory.resolve("t-0"), ManifestEvent.TruncationStarted.EVERYTHING);
          ForgedLogs.forgetFlushes(directory);
          if (hasMachineCrashed) {
            ForgedLogs.changeBootId(directory);
          }
        });

    LogView log = replicas.find(PARTITION).view().log();
    assertThat(log.logEndOffset()).isEqualTo(endOffset);
    assertThat(log.losses()).hasSize(endOffset == 8 ? 1 : 0);
  }

  /** Restarts the last in-sync replica with an empty log, of which no record had been flushed. */
  private void restartWithoutUnflushedRecords(boolean hasMachineCrashed) throws Exception {
    appendFourBatches();
    caughtUp(0, 2);
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 4);
    restart(() -> {
      Files.write(directory.resolve(LOG_FILE), new byte[0]);
      ForgedLogs.append(directory.resolve("t-0"), ManifestEvent.TruncationStarted.EVERYTHING);
      ForgedLogs.forgetFlushes(directory);
      if (hasMachineCrashed) {
        ForgedLogs.changeBootId(directory);
      }
    });
    joinAfterRecovery(withOnlyThisNodeInSync());
  }

  private static ReplicaSetImage withOnlyThisNodeInSync() {
    return TestReplicaSets.of(0, List.of(1, 2), 1, 4, List.of(1)).partitionEpoch(4).build();
  }

  private void awaitOfflineWithoutLeader() {
    awaitTrue(() -> comparisons.get() > 2);
    assertThat(setOfPartition().leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(setOfPartition().offline()).containsExactly(NODE);
  }

  @Test
  void recoveryAfterAMachineCrashLowersTheHighWatermarkCheckpoint() throws Exception {
    restartWithoutUnflushedRecords(true);

    replicas.startup().allOpened().toCompletableFuture().join();
    replicas.startup().begin();

    assertThat(ForgedLogs.checkpointOf(directory.resolve("t-0")).highWatermark()).isZero();
  }

  @Test
  void lastInSyncReplicaLeadsAfterAMachineCrashHasLostUnflushedRecords() throws Exception {
    restartWithoutUnflushedRecords(true);
    awaitTrue(() -> hasRole(ReplicaRole.LEADER, setOfPartition().leaderEpoch()));
  }

  /** The node crashed after it had truncated offsets 4 to 8, and before the next checkpoint. */
  @Test
  void recoveryPointOfTruncatedRecordsIsNoLoss() throws Exception {
    appendFourBatches();
    caughtUp(0, 2);
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 4);
    restart(() -> {
      try (LogDirectory crashed = LogDirectory.open(directory)) {
        ForgedLogs.setRecoveryPoint(directory.resolve("t-0"), 9);
        crashed.markInUse();
      }
    });
    joinAfterRecovery(withOnlyThisNodeInSync());

    awaitTrue(() -> hasRole(ReplicaRole.LEADER, setOfPartition().leaderEpoch()));
    assertThat(setOfPartition().leaderEpoch()).as("no election was needed").isEqualTo(4);
    assertThat(replicas.find(PARTITION).view().highWatermark()).isEqualTo(4);
  }

  @Test
  void lastInSyncReplicaStaysOfflineIfNoMachineCrashExplainsItsLoss() throws Exception {

    restartWithoutUnflushedRecords(false);
    awaitOfflineWithoutLeader();
  }

  @Test
  void lastInSyncReplicaStaysOfflineIfASegmentIsDeletedWhileItRuns() throws Exception {
    appendSealedSegment();
    keepsIsr = true;
    deciding = true;
    apply(new MetadataRecord.ReplicaSetChanged(withOnlyThisNodeInSync()));
    replicas.startup().reportOffline();

    Files.delete(directory.resolve(LOG_FILE));
    replicas.maintenance().maintain();
    awaitOfflineWithoutLeader();
  }

  /** The leader lacks the same segment, so only the third replica could have it. */
  @ParameterizedTest
  @ValueSource(strings = {"same gap", "shorter log", "intact", "shorter gap", "down"})
  void logWithoutAMiddleSegmentIsNotCompacted(String third) throws Exception {
    for (int i = 0; i < 3; i++) {
      appendSealedSegment();
    }
    caughtUp(0, 2);
    awaitTrue(() -> replicas.find(PARTITION).view().highWatermark() == 12);
    restart(() -> {
      Path files = directory.resolve("t-0");
      Files.delete(LogFiles.file(files, 4, LogFiles.LOG));
      // The replica is in service with a gap only after the loss has been accepted.
      PartitionLog log =
          PartitionLog.open(
                  files,
                  PARTITION,
                  TOPIC,
                  LogConfig.of(Map.of()),
                  Clock.system(),
                  new OpenState(12, 0, true))
              .log();
      log.acceptLoss().run();
      log.close();
    });
    ByteBuffer none = ByteBuffer.allocate(0);
    peer =
        (node, _, _, offset, _) ->
            switch (node == 2 ? "same gap" : third) {
              case "same gap" -> new VerifiedBatches(0, 12, offset, true, none);
              case "shorter log" -> new VerifiedBatches(0, 4, 4, false, none);
              case "shorter gap" ->
                  new VerifiedBatches(0, 12, offset < 6 ? offset : 8, offset < 6, none);
              case "intact" -> new VerifiedBatches(0, 12, 8, false, none);
              default -> throw new IOException("node 3 is down");
            };
    List<Integer> assigned = List.of(1, 2, 3);
    List<Integer> isr = third.equals("shorter log") ? List.of(1, 2) : assigned;
    apply(
        new MetadataRecord.ReplicaSetChanged(
            TestReplicaSets.of(0, assigned, 2, 4, isr).partitionEpoch(4).build()),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0, 0)));
    awaitFollower();
    ReplicaHandle replica = (ReplicaHandle) replicas.find(PARTITION);
    LogConfig compacted = LogConfig.of(Map.of("cleanup.policy", "compact"));
    reconfigure(replica, compacted);
    LogCleaner cleaner =
        new LogCleaner(
            () -> List.of(replica),
            new CleanerSettings(true, 1, Duration.ofHours(1), 1 << 20, 1e9),
            failures,
            Clock.system());

    LogCapture logged = LogCapture.of(LogCleaner.class);
    cleaner.start();
    try {
      awaitTrue(() -> logged.contains("Compaction of t-0 is postponed"));
    } finally {
      cleaner.stop();
      logged.close();
    }

    assertThat(replica.view().log().compaction().compactedOffset()).isZero();
    awaitTrue(() -> replicas.scrubber().status().corruptionsTotal() == 1);
  }

  /** Until then its view is OFFLINE, so a delayed offline report would not be corrected. */
  @Test
  void reopenedReplicaIsNotReportedAsUsableBeforeItsLogIsOpen() throws Exception {
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    replicas.startup().allOpened().toCompletableFuture().get();
    keepsIsr = true;
    deciding = true;
    replicas.startup().reportOffline();
    mayOpen = new CompletableFuture<>();
    Utils.delete(directory.resolve("t-0").toFile());
    replicas.maintenance().checkpointHighWatermarks();
    awaitTrue(() -> mayOpen.getNumberOfDependents() > 0);

    assertThat(setOfPartition().offline()).containsExactly(NODE);

    mayOpen.complete(null);
    awaitTrue(() -> hasRole(ReplicaRole.FOLLOWER, setOfPartition().leaderEpoch()));
    assertThat(setOfPartition().offline()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 90_000})
  void compactionWithADoubtfulClockSetsNoDeleteHorizon(long differenceMs) throws Exception {
    ReplicaHandle replica = (ReplicaHandle) replicas.find(PARTITION);
    byte[] key = {1};
    MemoryRecords records =
        MemoryRecords.withRecords(
            Compression.NONE, new SimpleRecord(1L, key, key), new SimpleRecord(1L, key, null));
    replica
        .append(records, -1, AppendOrigin.CLIENT, (short) 1, 30_000)
        .toCompletableFuture()
        .join();
    caughtUp(0, 2);
    awaitTrue(() -> replica.view().highWatermark() == 2);
    LogConfig compacted = LogConfig.of(Map.of("cleanup.policy", "compact"));
    roll(replica);
    reconfigure(replica, compacted);
    ClusterClock clock = new ClusterClock(Clock.system());
    clock.onCompared(Set.of(2), Map.of(2, clock.originOf(clock.machineTimeMs() + differenceMs)));
    CleanerSettings settings = new CleanerSettings(true, 1, Duration.ofHours(1), 1 << 20, 1e9);
    LogCleaner cleaner = new LogCleaner(() -> List.of(replica), settings, failures, clock);

    assertThat(cleaner.cleanNext(CompactionThrottle.unlimited())).isTrue();

    byte[] segment = Files.readAllBytes(LogFiles.file(directory.resolve("t-0"), 0, LogFiles.LOG));
    var batch = MemoryRecords.readableRecords(ByteBuffer.wrap(segment)).firstBatch();
    assertThat(batch.countOrNull()).isOne();
    assertThat(batch.deleteHorizonMs().isPresent()).isEqualTo(differenceMs == 0);
  }

  @Test
  void failedCompactionIsReportedAndRetried() throws Exception {
    appendSealedSegment();
    caughtUp(0, 2);
    ReplicaHandle replica = (ReplicaHandle) replicas.find(PARTITION);
    awaitTrue(() -> replica.view().highWatermark() == 4);
    LogConfig compacted = LogConfig.of(Map.of("cleanup.policy", "compact"));
    reconfigure(replica, compacted);
    ManualClock clock = new ManualClock();
    clock.advanceMs(System.currentTimeMillis());
    CleanerSettings settings = new CleanerSettings(true, 1, Duration.ofHours(1), 1 << 20, 1e9);
    LogCleaner cleaner = new LogCleaner(() -> List.of(replica), settings, failures, clock);
    CompactionThrottle failing =
        _ -> {
          throw new IllegalStateException("injected");
        };

    assertThat(cleaner.cleanNext(failing)).isFalse();
    assertThat(failures.current().toString()).contains("Compaction of t-0", "injected");
    assertThat(cleaner.cleanNext(CompactionThrottle.unlimited())).as("during the pause").isFalse();
    clock.advanceMs(Duration.ofMinutes(5).toMillis());

    assertThat(cleaner.cleanNext(CompactionThrottle.unlimited())).isTrue();
    assertThat(failures.current()).isEmpty();
  }

  @Test
  void removedDirectoryIsRecreatedOnceAnotherNodeLeads() throws Exception {
    assertThat(append()).isInstanceOf(AppendOutcome.Appended.class);
    caughtUp(0, 2);
    caughtUp(1, 2);
    keepsIsr = true;
    deciding = true;
    replicas.startup().reportOffline();
    Utils.delete(directory.resolve("t-0").toFile());
    replicas.maintenance().checkpointHighWatermarks();
    Replica replica = replicas.find(PARTITION);
    awaitTrue(() ->
        replica.view().role() == ReplicaRole.FOLLOWER
            && replica.view().leaderEpoch() == setOfPartition().leaderEpoch());
    assertThat(replica.view().log().logEndOffset()).isZero();
    assertThat(directory.resolve("t-0")).exists();
    assertThat(setOfPartition().leader()).isEqualTo(2);
  }
}
