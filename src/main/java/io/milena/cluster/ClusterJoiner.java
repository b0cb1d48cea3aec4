package io.milena.cluster;

import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.JoinSeedNodes;
import io.milena.cluster.runtime.AkkaHost;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Joins a live node to the Akka cluster, using the live nodes in the metadata image as seed nodes.
 * The node with the oldest registration forms the cluster if no other node is a member yet, and all
 * others wait until they can join. Exactly one cluster therefore forms, regardless of startup
 * order.
 */
public final class ClusterJoiner extends AbstractOnMessageBehavior<ClusterJoiner.Command> {

  enum Command {
    CHECK
  }

  private static final Duration ISOLATED_CHECK_INTERVAL = Duration.ofMillis(500);

  private final Cluster cluster;
  private final int nodeId;
  private final MetadataService metadata;
  private final BooleanSupplier lacksQuorum;
  private final AtomicBoolean checkPending = new AtomicBoolean(true);
  private List<Address> requestedSeeds = List.of();

  /**
   * Starts joining in the background, as soon as the image shows this node as live.
   *
   * @param lacksQuorum whether the image may be stale. The node then waits, because it could form a
   *     second cluster.
   */
  public static void start(
      ActorSystem<?> system, int nodeId, MetadataService metadata, BooleanSupplier lacksQuorum) {
    system.systemActorOf(
        Behaviors.<Command>setup(
            context -> new ClusterJoiner(context, nodeId, metadata, lacksQuorum)),
        "cluster-joiner",
        Props.empty());
  }

  private ClusterJoiner(
      ActorContext<Command> context,
      int nodeId,
      MetadataService metadata,
      BooleanSupplier lacksQuorum) {
    super(context);
    this.cluster = Cluster.get(context.getSystem());
    this.nodeId = nodeId;
    this.metadata = metadata;
    this.lacksQuorum = lacksQuorum;
    var self = context.getSelf();
    metadata.subscribe((delta, _) -> {
      if (!delta.nodes().isEmpty() && checkPending.compareAndSet(false, true)) {
        self.tell(Command.CHECK);
      }
    });
    self.tell(Command.CHECK);
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    checkPending.set(false);
    if (!cluster.selfMember().status().equals(MemberStatus.removed())) {
      return Behaviors.stopped();
    }
    if (lacksQuorum.getAsBoolean()) {
      var _ =
          getContext().scheduleOnce(ISOLATED_CHECK_INTERVAL, getContext().getSelf(), Command.CHECK);
      return this;
    }
    List<Address> seeds =
        seeds(metadata.image(), nodeId, cluster.selfMember().address().protocol(), system());
    if (!seeds.isEmpty() && !seeds.equals(requestedSeeds)) {
      requestedSeeds = seeds;
      cluster.manager().tell(new JoinSeedNodes(seeds));
    }
    return this;
  }

  private String system() {
    return getContext().getSystem().name();
  }

  /**
   * Returns the addresses of the live nodes, oldest registration first, or none while this node is
   * not live.
   *
   * @param protocol the protocol of Akka's addresses
   */
  static List<Address> seeds(MetadataImage image, int nodeId, String protocol, String system) {
    NodeImage self = image.members().get(nodeId);
    if (self == null || self.fenced()) {
      return List.of();
    }
    return image.members().values().stream()
        .filter(node -> !node.fenced())
        .sorted(Comparator.comparingLong(NodeImage::nodeEpoch))
        .map(node ->
            new Address(
                protocol,
                system,
                AkkaHost.of(node.clusterAddress().host()),
                node.clusterAddress().port()))
        .toList();
  }
}
