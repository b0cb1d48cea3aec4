package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.ShardingMessageExtractor;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.typed.Cluster;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LeaderBalance;
import io.milena.metadata.placement.LeaderPlacement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Ensures that every replica set in the image has a running {@link ReplicaSetLeader}. Each node has
 * one of these actors. It starts cluster sharding, starts the entities of the sets that {@link
 * LeaderPlacement} assigns to its node, and notifies the local entities when their sets change.
 *
 * <p>It starts no entities if {@code auto.leader.rebalance.enable} is false, because an entity
 * claims leadership from a healthy leader. The metadata quorum then makes all elections.
 *
 * <p>It scans all sets, of which there are typically a few for each node, whenever a set or a node
 * changes, and every {@link #CHECK_INTERVAL} in case a start message was lost. Changes in quick
 * succession are handled in one scan.
 */
final class ReplicaSetLeaderStarter
    extends AbstractOnMessageBehavior<ReplicaSetLeaderStarter.Command> {

  /**
   * The interval of the periodic scan. Start messages are lost only while regions start or stop.
   */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * How long a handover waits for entities that are still starting. A region that shuts down with
   * undelivered start messages would wait for them forever.
   */
  static final Duration STARTING_TIMEOUT = Duration.ofSeconds(1);

  sealed interface Command {}

  /** Reports that an entity has started on this node. */
  record EntityStarted(int setId, ActorRef<ReplicaSetLeader.Command> entity) implements Command {}

  /** Hands all entities over to other nodes, if there are any, then replies and stops. */
  record HandOver(ActorRef<HandedOver> replyTo) implements Command {}

  /** The reply that no entity is left on this node and none will start. */
  enum HandedOver {
    INSTANCE
  }

  private record EntityEnded(int setId, ActorRef<ReplicaSetLeader.Command> entity)
      implements Command {}

  private enum Internal implements Command {
    SCAN,
    CHECK,
    /** The wait for starting entities has timed out. */
    STARTING_TIMED_OUT,
    REGION_ENDED
  }

  /** A local entity, and the state of its set when the entity was last notified. */
  private record Running(ActorRef<ReplicaSetLeader.Command> entity, ReplicaSetImage set) {}

  private final int nodeId;
  private final boolean startsEntities;
  private final MetadataService metadata;
  private final TimerScheduler<Command> timers;
  private final ActorRef<ShardingEnvelope<ReplicaSetLeader.Command>> region;
  private final Map<Integer, Running> running = new HashMap<>();

  /** The sets whose entity has been sent a start message since the last periodic scan. */
  private final Set<Integer> starting = new HashSet<>();

  /** Ensures that at most one scan request is in the mailbox. */
  private final AtomicBoolean scanPending = new AtomicBoolean();

  private final List<ActorRef<HandedOver>> waitForHandOver = new ArrayList<>();

  static Behavior<Command> create(
      int nodeId, LongSupplier nodeEpoch, MetadataService metadata, LeaderBalance balance) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new ReplicaSetLeaderStarter(context, timers, nodeId, nodeEpoch, metadata, balance)));
  }

  private ReplicaSetLeaderStarter(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      int nodeId,
      LongSupplier nodeEpoch,
      MetadataService metadata,
      LeaderBalance balance) {
    super(context);
    this.nodeId = nodeId;
    this.startsEntities = balance.isEnabled();
    this.metadata = metadata;
    this.timers = timers;
    this.region =
        startSharding(
            context,
            new ReplicaSetLeader.Environment(nodeId, nodeEpoch, metadata, context.getSelf()),
            balance);
    context.watchWith(region, Internal.REGION_ENDED);
    timers.startTimerWithFixedDelay(Internal.CHECK, CHECK_INTERVAL);
    ActorRef<Command> self = context.getSelf();
    metadata.subscribe((delta, _) -> {
      if (!(delta.replicaSets().isEmpty() && delta.nodes().isEmpty())
          && scanPending.compareAndSet(false, true)) {
        self.tell(Internal.SCAN);
      }
    });
  }

  private static ActorRef<ShardingEnvelope<ReplicaSetLeader.Command>> startSharding(
      ActorContext<Command> context, ReplicaSetLeader.Environment node, LeaderBalance balance) {
    return ClusterSharding.get(context.getSystem())
        .init(
            Entity.of(
                    ReplicaSetLeader.TYPE_KEY,
                    entity ->
                        ReplicaSetLeader.create(
                            Integer.parseInt(entity.getEntityId()), node, entity.getShard()))
                .withStopMessage(ReplicaSetLeader.Internal.STOP)
                .withMessageExtractor(new OneShardPerSet())
                .withAllocationStrategy(
                    new ReplicaSetAllocation(
                        Cluster.get(context.getSystem()),
                        node.metadata()::image,
                        Adapter.toClassic(context.getSystem().ignoreRef()),
                        balance,
                        Clock.system())));
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case Internal.SCAN -> {
        scanPending.set(false);
        scan();
        yield this;
      }
      case Internal.CHECK -> {
        starting.clear();
        scan();
        yield this;
      }
      case EntityStarted started -> onEntityStarted(started);
      case EntityEnded(int setId, ActorRef<ReplicaSetLeader.Command> entity) -> {
        running.computeIfPresent(
            setId, (_, present) -> present.entity().equals(entity) ? null : present);
        yield this;
      }
      case HandOver(ActorRef<HandedOver> replyTo) -> onHandOver(replyTo);
      case Internal.STARTING_TIMED_OUT -> onStartingTimedOut();
      case Internal.REGION_ENDED -> onHandedOver();
    };
  }

  private void scan() {
    MetadataImage image = metadata.image();
    running.replaceAll((setId, present) -> {
      ReplicaSetImage set = image.replicaSets().get(setId);
      if (present.set().equals(set)) {
        return present;
      }
      present.entity().tell(ReplicaSetLeader.Internal.REVIEW);
      return set == null ? present : new Running(present.entity(), set);
    });
    if (!startsEntities || !waitForHandOver.isEmpty()) {
      return;
    }
    for (int setId : image.replicaSets().keySet()) {
      OptionalInt chosen = LeaderPlacement.choose(image, setId);
      if (chosen.isPresent()
          && chosen.getAsInt() == nodeId
          && !running.containsKey(setId)
          && starting.add(setId)) {
        region.tell(new ShardingEnvelope<>(Integer.toString(setId), new ReplicaSetLeader.Start()));
      }
    }
  }

  private Behavior<Command> onEntityStarted(EntityStarted started) {
    getContext().watchWith(started.entity(), new EntityEnded(started.setId(), started.entity()));
    starting.remove(started.setId());
    ReplicaSetImage set = metadata.image().replicaSets().get(started.setId());
    if (set != null) {
      running.put(started.setId(), new Running(started.entity(), set));
    }
    // The image may have changed since the entity read it.
    started.entity().tell(ReplicaSetLeader.Internal.REVIEW);
    endRegionOnceStarted();
    return this;
  }

  private Behavior<Command> onHandOver(ActorRef<HandedOver> replyTo) {
    boolean isFirst = waitForHandOver.isEmpty();
    waitForHandOver.add(replyTo);
    if (isFirst) {
      timers.cancelAll();
      timers.startSingleTimer(Internal.STARTING_TIMED_OUT, STARTING_TIMEOUT);
      endRegionOnceStarted();
    }
    return this;
  }

  private void endRegionOnceStarted() {
    if (!waitForHandOver.isEmpty() && starting.isEmpty()) {
      running.values().forEach(each -> each.entity().tell(ReplicaSetLeader.Internal.LEAVE));
      Adapter.toClassic(region)
          .tell(ShardRegion.gracefulShutdownInstance(), akka.actor.ActorRef.noSender());
    }
  }

  private Behavior<Command> onStartingTimedOut() {
    if (running.isEmpty()) {
      return onHandedOver();
    }
    starting.clear();
    endRegionOnceStarted();
    return this;
  }

  private Behavior<Command> onHandedOver() {
    waitForHandOver.forEach(replyTo -> replyTo.tell(HandedOver.INSTANCE));
    return Behaviors.stopped();
  }

  /** Uses a set's ID as both its entity ID and its shard ID. */
  private static final class OneShardPerSet
      extends ShardingMessageExtractor<
          ShardingEnvelope<ReplicaSetLeader.Command>, ReplicaSetLeader.Command> {

    @Override
    public String entityId(ShardingEnvelope<ReplicaSetLeader.Command> envelope) {
      return envelope.entityId();
    }

    @Override
    public String shardId(String entityId) {
      return entityId;
    }

    @Override
    public ReplicaSetLeader.Command unwrapMessage(
        ShardingEnvelope<ReplicaSetLeader.Command> envelope) {
      return envelope.message();
    }
  }
}
