package io.milena.broker.monitor.report;

import io.milena.broker.LeaderLookup;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.monitor.ChangeTimes;
import io.milena.broker.monitor.Hold;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.Sample;
import io.milena.broker.monitor.Traffic;
import io.milena.broker.nodes.LogDirectories;
import io.milena.common.BuildInfo;
import io.milena.common.Clock;
import io.milena.common.budget.MemoryPlan;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Builds this node's {@link NodeReport} from the state that actors have published, and serves it as
 * NODE_REPORT. Between requests, its only work is {@link #sample}. This class is thread-safe.
 */
public final class NodeReporter extends RpcHandler<Empty, NodeReport> {

  public static final Rpc<Empty, NodeReport> RPC =
      Rpc.of(
          PrivateApiKeys.NODE_REPORT,
          "NODE_REPORT",
          AccessLevel.NODE,
          Empty.class,
          NodeReport.class);

  private static final String VERSION = BuildInfo.current().version().orElse("unknown");

  private final int nodeId;
  private final MemoryPlan plan;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final LogDirectories directories;
  private final GroupCoordinator groups;
  private final LeaderLookup lookup;
  private final long startedMs;

  private volatile List<Sample> history = List.of();
  private volatile List<Hold> holds = List.of();
  private volatile long connections;
  private volatile ChangeTimes times;

  private volatile ShareGroupReader shareGroups =
      (_, _) -> CompletableFuture.completedFuture(Map.of());

  public NodeReporter(
      int nodeId,
      MetadataService metadata,
      ReplicaDirectory replicas,
      LogDirectories directories,
      GroupCoordinator groups,
      LeaderLookup lookup,
      MemoryPlan plan,
      Clock clock) {
    super(RPC);
    this.plan = plan;
    this.nodeId = nodeId;
    this.metadata = metadata;
    this.replicas = replicas;
    this.directories = directories;
    this.groups = groups;
    this.lookup = lookup;
    this.startedMs = clock.wallClockMs();
    this.times = ChangeTimes.NONE.next(metadata.image(), startedMs);
    metadata.subscribe((_, image) -> times = changeTimes().next(image, clock.wallClockMs()));
  }

  /** Sets the source of the status of share groups. Must be called before requests are served. */
  public void readShareGroupsWith(ShareGroupReader reader) {
    shareGroups = reader;
  }

  /** Replaces the holds that the built-in retention has found on this node. */
  public void publish(List<Hold> latest) {
    holds = latest;
  }

  public ShareGroupReader shareGroups() {
    return shareGroups;
  }

  /**
   * Adds a sample to the history. Must be called every {@link Sample#STEP_MS}, by one thread at a
   * time.
   *
   * @param connectionsOpen the number of open connections on the Kafka listeners
   */
  public void sample(long connectionsOpen) {
    connections = connectionsOpen;
    lookup.traffic().forgetIdle();
    lookup.traffic().topics().retain(topic -> metadata.image().topic(topic) != null);
    List<Sample> samples = new ArrayList<>(history);
    samples.add(
        now(replicas.all().stream().mapToLong(each -> each.view().log().sizeBytes()).sum()));
    history =
        List.copyOf(samples.subList(Math.max(0, samples.size() - Sample.RETAINED), samples.size()));
  }

  private Sample now(long logBytes) {
    Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    return lookup.traffic().sample(cpu.toMillis(), logBytes);
  }

  /**
   * Builds the report. It queries the file system for free space, so it must not run on a network
   * thread.
   */
  NodeReport report() {
    List<NodeReport.Partition> led = new ArrayList<>();
    long logBytes = 0;
    boolean isWithoutSpace = false;
    for (Replica replica : replicas.all()) {
      ReplicaView view = replica.clientView();
      long sizeBytes = view.log().sizeBytes();
      logBytes += sizeBytes;
      isWithoutSpace |= replica.isDiskFull();
      if (view.role() == ReplicaRole.LEADER) {
        led.add(
            new NodeReport.Partition(
                replica.partition().topic(),
                replica.partition().partition(),
                view.log().logStartOffset(),
                view.lastStableOffset(),
                view.highWatermark(),
                view.log().logEndOffset(),
                sizeBytes));
      }
    }
    Runtime runtime = Runtime.getRuntime();
    return new NodeReport(
        new NodeReport.Machine(
            startedMs,
            runtime.availableProcessors(),
            runtime.totalMemory() - runtime.freeMemory(),
            plan.heapBytes(),
            connections,
            isWithoutSpace,
            VERSION),
        now(logBytes),
        history,
        directories.list().stream()
            .map(each ->
                new NodeReport.Disk(
                    each.path(),
                    each.error() != Errors.NONE,
                    each.totalBytes(),
                    each.usableBytes()))
            .toList(),
        led,
        lookup.traffic().uses(),
        groups.statuses(),
        groups.isLoading(),
        holds);
  }

  /** Returns the counters of this node's clients. */
  public Traffic traffic() {
    return lookup.traffic();
  }

  /** Returns the groups that this node coordinates. */
  public List<GroupStatus> groups() {
    return groups.statuses();
  }

  /** Returns the times at which nodes and replica sets last changed state. */
  public ChangeTimes changeTimes() {
    return times;
  }

  /** Returns whether this node has been out of contact with the metadata quorum for a long time. */
  public boolean lacksQuorum() {
    return lookup.lacksQuorum();
  }

  /** See {@link LeaderLookup#isIsolated}. */
  public boolean isIsolated() {
    return lookup.isIsolated();
  }

  /** Creates a client that queries all nodes, including this one. The caller must close it. */
  public ReportClient client(PrivateClient nodes) {
    return new ReportClient(nodeId, metadata, nodes, this::report, new BacklogReader(replicas));
  }

  @Override
  protected CompletionStage<NodeReport> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.supplyAsync(this::report, BacklogReader.THREADS);
  }
}
