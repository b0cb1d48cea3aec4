package io.milena.simulation;

import akka.cluster.Member;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.HeapAccount;
import io.milena.common.budget.TestMemory;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.membership.Rejoin;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.Owner;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.actor.CleanerSettings;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.LogDirectories;
import io.milena.replication.actor.ReplicaContext;
import io.milena.replication.actor.SuccessorWait;
import io.milena.replication.actor.comparison.ElectionContext;
import io.milena.replication.actor.proposals.IsrProposalContext;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.replication.actor.scrub.ScrubSettings;
import io.milena.replication.liveness.PeerLinks;
import io.milena.replication.session.FollowerSession;
import io.milena.replication.session.FollowerSessions;
import io.milena.replication.session.LeaderSessions;
import io.milena.replication.session.PeerTraffic;
import io.milena.replication.session.ReplicaFetchSettings;
import io.milena.replication.session.ReplicationThrottle;
import io.milena.replication.session.SessionContext;
import io.milena.simulation.clients.RequestPath;
import io.milena.storage.scrub.VerifiedBatches;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A node with its disk. Each start creates the production components in the order of {@code
 * NodeStarter}, from {@link DataDirectory} to the replica actors.
 */
final class SimulatedBroker {

  private static final Uuid CLUSTER_ID = new Uuid(7, 7);
  static final Duration ABSENT_REPLICA_WAIT = Duration.ofSeconds(12);
  private static final ReplicaContext.Intervals INTERVALS =
      new ReplicaContext.Intervals(
          Duration.ofSeconds(3), Duration.ofSeconds(2), Duration.ofSeconds(5));

  final int id;
  final MemoryDisk disk;
  private final ClusterSimulation cluster;
  private final Timeline time;
  private @Nullable Incarnation running;
  private int starts;

  SimulatedBroker(int id, ClusterSimulation cluster) {
    this.id = id;
    this.cluster = cluster;
    this.time = cluster.time;
    this.disk = new MemoryDisk(() -> SimulatedProcess.EPOCH_MS + time.nowMs());
  }

  /** Returns the running incarnation, or null if the node is down. */
  @Nullable Incarnation running() {
    return running;
  }

  /** Returns the running incarnation if it has started to serve requests, and otherwise null. */
  @Nullable Incarnation serving() {
    return running != null && running.isServing ? running : null;
  }

  void start() {
    time.trace("node {} starts", id);
    starts++;
    SimulatedProcess process =
        new SimulatedProcess(
            time, cluster.actors, "node " + id, disk, () -> cluster.faults.crash(this));
    process.run(() -> {
      running = new Incarnation(process);
      running.register();
    });
  }

  /** Ends the process at once. Its writes remain in the page cache. */
  void kill() {
    if (running != null) {
      running.process.kill();
      running = null;
    }
    disk.killProcess();
  }

  /** One run of the node's process. */
  final class Incarnation {
    final SimulatedProcess process;
    final SimulatedQuorum.Member metadata;
    final LocalReplicas replicas;
    final LeaderSessions leading;
    final @Nullable RequestPath requests;
    final PeerLinks links = new PeerLinks(cluster.settings.sessionTimeout());
    private final SessionContext sessions;
    private final Uuid incarnation = new Uuid(id, starts);
    private final Rejoin rejoin = new Rejoin(id, incarnation);
    private final Uuid directoryId = new Uuid(3, id);
    private final DataDirectory data;
    private final LogDirectories directories;
    long nodeEpoch = -1;

    /** Whether its machine has vanished, so that nothing resets the connections to it. */
    boolean hasVanished;

    private boolean isServing;
    private boolean isStopping;

    private final Clock clock;

    private Incarnation(SimulatedProcess process) {
      this.process = process;
      data = DataDirectory.open(disk.root().resolve("data"), cluster.settings.logDirs(disk));
      if (data.loadOwner().isEmpty()) {
        // A node without its data directory is replaced, which the simulation abbreviates.
        data.assignTo(new Owner(CLUSTER_ID.toString(), id, directoryId));
      }
      directories = data.logDirectories();
      metadata = cluster.quorum.new Member(id, process, data.root(), starts == 1);
      clock = cluster.clocks.start(id, process);
      replicas =
          LocalReplicas.start(
              new ReplicaContext(
                  id,
                  incarnation,
                  directories,
                  cluster.settings::replicaConfig,
                  INTERVALS,
                  new CleanerSettings(true, 1, Duration.ZERO, 1 << 12, 1e12),
                  Long.MAX_VALUE,
                  clock,
                  process.threads(),
                  TestMemory.ofNode().openState("producers"),
                  new TaskFailures(process)),
              process,
              new IsrProposalContext(metadata, () -> nodeEpoch, cluster.settings.lagMax(), links),
              new ScrubContext(
                  new ScrubSettings(Duration.ZERO, 1 << 30),
                  data.scrubCursor(),
                  this::readFromPeer),
              new ElectionContext(
                  (nodeId, epoch, partitions) ->
                      call(nodeId, peer -> peer.summarize(epoch, partitions)),
                  () -> ABSENT_REPLICA_WAIT));
      ReplicaDirectory observed = new ObservedReplicas(cluster, replicas);
      sessions =
          new SessionContext(
              id,
              CLUSTER_ID,
              metadata,
              observed,
              new ReplicationThrottle(id),
              new PeerTraffic(),
              links,
              process);
      leading = new LeaderSessions(sessions);
      requests =
          cluster.kafkaClients == null
              ? null
              : cluster.kafkaClients.newRequestPath(
                  new RequestPath.Node(id, process, clock, metadata, observed, () -> nodeEpoch),
                  cluster.settings.coordinatorConfig());
      if (cluster.tier != null) {
        cluster.tier.attach(id, process, metadata, replicas);
      }
      metadata.subscribe(replicas.listener());
      metadata.subscribe(leading);
      metadata.subscribe((_, _) -> cluster.checker.watch(id, this));
    }

    private void register() {
      submitUntilDecided(
          new MetadataCommand.RegisterNode(
              id,
              incarnation,
              CLUSTER_ID,
              List.of(new NodeImage.Endpoint("PLAINTEXT", "host" + id, 9092, "PLAINTEXT")),
              new NodeImage.ClusterAddress("host" + id, 19092),
              Optional.empty(),
              List.of(directoryId),
              directories.mayHaveLostRecords(),
              EffectiveConfigs.isFsyncByDefault(cluster.settings.nodeConfig()),
              ClusterFeatures.ofThisRelease(),
              0,
              cluster.tier == null ? Map.of() : Map.of(TierConfigs.URL, SimulatedTier.URL),
              data.beginRegistration(incarnation, directories),
              directories.hasLostDirectory()),
          reply -> {
            nodeEpoch = reply.nodeEpoch();
            data.completeRegistration(nodeEpoch, directories);
            replicas.startup().removeStrays();
            then(replicas.startup().allOpened(), this::onLogsOpened);
          });
    }

    private void onLogsOpened() {
      replicas.startup().begin();
      data.rememberLogDirectories(replicas.startup().hasLostLogs());
      if (requests != null) {
        requests.start(replicas.startup().unallocatedProducerIds());
      }
      then(
          replicas.startup().reportOffline(),
          () -> submitUntilDecided(new MetadataCommand.UnfenceNode(id, nodeEpoch), _ -> serve()));
    }

    private void serve() {
      isServing = true;
      follow();
      process.every(500, this::rejoinIfFenced);
      process.every(3_000, this::compact);
    }

    /** Starts the follower sessions, with limits that a few batches reach. */
    private void follow() {
      int parallelism = 1 + time.random.nextInt(2);
      FollowerSessions following =
          new FollowerSessions(
              sessions,
              () -> nodeEpoch,
              new ReplicaFetchSettings(
                  2_000, 1 + time.random.nextInt(1_000), 1 + time.random.nextInt(4_000), 200),
              HeapAccount.of(1 + time.random.nextInt(2_000)),
              new FollowerSessions.Connector() {
                @Override
                public int parallelism() {
                  return parallelism;
                }

                @Override
                public FollowerSession.Connection connectionTo(int leaderId, int index) {
                  return new SimulatedConnection(cluster, id, process, leaderId);
                }
              });
      following.onImage(MetadataReplay.everything(metadata.image()), metadata.image());
      metadata.subscribe(following);
    }

    private void rejoinIfFenced() {
      switch (rejoin.next(metadata.image(), /* isCaughtUp= */ !isStopping)) {
        case Rejoin.Wait _ -> {}
        case Rejoin.Unfence(MetadataCommand.UnfenceNode command) -> {
          var _ = metadata.submit(command);
        }
        // A delayed request of an earlier incarnation has replaced the registration.
        case Rejoin.RegisterAgain _ ->
            process.after(0, () -> cluster.faults.crash(SimulatedBroker.this));
      }
    }

    private void compact() {
      try {
        if (!time.isCalm()) {
          replicas.compactNextLog();
        }
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    /** Transfers the node's leaderships, closes its logs, and then runs an action. */
    void shutDown(Runnable onStopped) {
      isStopping = true;
      then(
          metadata.submit(new MetadataCommand.BeginShutdown(id, nodeEpoch)),
          () ->
              then(
                  awaitSuccessors(),
                  () -> {
                    isServing = false;
                    replicas.close((_, _) -> {});
                    data.close();
                    onStopped.run();
                  }));
    }

    private CompletionStage<Void> awaitSuccessors() {
      BooleanSupplier isAlone =
          () -> cluster.nodes.stream().allMatch(it -> it.id == id || it.running() == null);
      return new SuccessorWait(id, nodeEpoch, replicas.drains(), metadata, isAlone, clock).start();
    }

    /** Returns the local replica of a partition, or null. */
    @Nullable Replica replica(TopicPartition partition) {
      return replicas.find(partition);
    }

    private VerifiedBatches readFromPeer(
        int nodeId, Uuid topicId, TopicPartition partition, long offset, boolean withBytes)
        throws IOException {
      return call(nodeId, peer -> peer.readForPeer(topicId, partition, offset, withBytes));
    }

    /** Sends a request to another node and waits for its response. */
    private <T> T call(int nodeId, Request<T> request) throws IOException {
      Incarnation peer = cluster.node(nodeId).serving();
      NodeImage known = metadata.image().nodes().get(nodeId);
      CompletableFuture<T> response = new CompletableFuture<>();
      if (peer != null
          && !known.fenced()
          && peer.process.isRunning()
          && cluster.network.connects(id, nodeId)
          && cluster.network.connects(nodeId, id)) {
        peer.process.run(() -> {
          try {
            response.complete(request.handle(peer.replicas));
          } catch (IOException | InterruptedException failure) {
            time.trace("node {} rejects a request of node {}: {}", nodeId, id, failure.toString());
          }
        });
      }
      if (!response.isDone()) {
        throw new IOException("node " + nodeId + " is unavailable");
      }
      return response.join();
    }

    private void then(CompletionStage<?> stage, Runnable next) {
      var _ = stage.whenComplete((_, _) -> process.execute(next));
    }

    private <R extends MetadataReply> void submitUntilDecided(
        MetadataCommand<R> command, Consumer<R> onReply) {
      var _ =
          metadata
              .submit(command)
              .whenComplete((reply, _) ->
                  process.execute(() -> {
                    if (reply == null) {
                      submitUntilDecided(command, onReply);
                    } else {
                      onReply.accept(reply);
                    }
                  }));
    }
  }

  private interface Request<T> {
    T handle(LocalReplicas peer) throws IOException, InterruptedException;
  }
}
