package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import io.milena.common.ClusterMessage;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LeaderPlacement;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sharded entity that owns the leadership of one replica set. Its entity ID is the set's ID,
 * and it starts on the node that {@link LeaderPlacement} chooses. It claims leadership for its node
 * when it starts and resigns when sharding hands it over, so that planned leader changes follow the
 * entity. After a failover, its node already is the leader by the time it claims.
 *
 * <p>The entity is not on the data path, because replicas read their leader from the metadata
 * image. {@link ReplicaSetLeaderStarter} starts it and notifies it when its set changes.
 */
public final class ReplicaSetLeader extends AbstractOnMessageBehavior<ReplicaSetLeader.Command> {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSetLeader.class);

  /** The entity type. Entity IDs are set IDs in decimal. */
  public static final EntityTypeKey<Command> TYPE_KEY =
      EntityTypeKey.create(Command.class, "replica-set");

  /**
   * The delay before a rejected or undecided claim is retried, during which the image may change.
   */
  static final Duration CLAIM_RETRY_INTERVAL = Duration.ofSeconds(2);

  /**
   * How long a handover waits for the metadata quorum. After that, the entity claims leadership on
   * its next node.
   */
  static final Duration RESIGN_TIMEOUT = Duration.ofSeconds(3);

  /** A message to the entity. */
  public sealed interface Command {}

  /** Starts the entity. It has no effect on an entity that is already running. */
  public record Start() implements Command, ClusterMessage {}

  /** Requests the entity's status. */
  public record GetStatus(ActorRef<Status> replyTo) implements Command, ClusterMessage {}

  enum Internal implements Command {
    /** The set has changed or has been removed from the image. */
    REVIEW,
    CLAIM_AGAIN,
    /** The node is handing over all of its entities. */
    LEAVE,
    /** The stop message of cluster sharding: resign if the entity moves, then stop. */
    STOP,
    /** The resignation was decided or timed out. */
    RESIGN_ENDED
  }

  private record ClaimDecided(MetadataReply.LeadershipDecided reply) implements Command {}

  private record ClaimFailed(Throwable failure) implements Command {}

  /** The state of the entity. */
  public enum Phase {
    /** Its claim has not yet been granted. */
    CLAIMING,
    /** Its node is the leader. */
    LEADING,
    /**
     * Another node has since been elected. Sharding will move the entity there, or leadership will
     * return.
     */
    STANDING_BY,
    /** It is transferring leadership to another replica, and stops afterwards. */
    RESIGNING
  }

  /**
   * The status of an entity.
   *
   * @param nodeId the node on which the entity runs
   * @param leaderEpoch the set's leader epoch in that node's image, or -1 if the set no longer
   *     exists
   */
  public record Status(int setId, int nodeId, Phase phase, int leaderEpoch)
      implements ClusterMessage {}

  /**
   * The dependencies that all entities on a node share.
   *
   * @param nodeEpoch supplies the epoch of the node's registration
   * @param starter is notified of each entity that starts
   */
  record Environment(
      int nodeId,
      LongSupplier nodeEpoch,
      MetadataService metadata,
      ActorRef<ReplicaSetLeaderStarter.Command> starter) {}

  private final int setId;
  private final Environment node;
  private final ActorRef<ClusterSharding.ShardCommand> shard;
  private final TimerScheduler<Command> timers;
  private Phase phase = Phase.CLAIMING;
  private boolean claimInFlight;
  private boolean isLeaving;

  static Behavior<Command> create(
      int setId, Environment node, ActorRef<ClusterSharding.ShardCommand> shard) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new ReplicaSetLeader(context, timers, setId, node, shard)));
  }

  private ReplicaSetLeader(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      int setId,
      Environment node,
      ActorRef<ClusterSharding.ShardCommand> shard) {
    super(context);
    this.setId = setId;
    this.node = node;
    this.shard = shard;
    this.timers = timers;
    node.starter().tell(new ReplicaSetLeaderStarter.EntityStarted(setId, context.getSelf()));
    review();
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case Start _ -> this;
      case GetStatus(ActorRef<Status> replyTo) -> onGetStatus(replyTo);
      case Internal.REVIEW, Internal.CLAIM_AGAIN -> {
        review();
        yield this;
      }
      case ClaimDecided(MetadataReply.LeadershipDecided reply) -> onClaimDecided(reply);
      case ClaimFailed(Throwable failure) -> onClaimFailed(failure);
      case Internal.LEAVE -> {
        isLeaving = true;
        yield this;
      }
      case Internal.STOP -> onStop();
      case Internal.RESIGN_ENDED -> Behaviors.stopped();
    };
  }

  private Behavior<Command> onGetStatus(ActorRef<Status> replyTo) {
    @Nullable ReplicaSetImage set = set();
    replyTo.tell(new Status(setId, node.nodeId(), phase, set == null ? -1 : set.leaderEpoch()));
    return this;
  }

  /** Reconciles the entity with the latest image. */
  private void review() {
    @Nullable ReplicaSetImage set = set();
    if (set == null) {
      shard.tell(new ClusterSharding.Passivate<>(getContext().getSelf()));
      return;
    }
    switch (phase) {
      case CLAIMING -> claim(set);
      case LEADING, STANDING_BY ->
          phase = set.leader() == node.nodeId() ? Phase.LEADING : Phase.STANDING_BY;
      case RESIGNING -> {}
    }
  }

  private void claim(ReplicaSetImage set) {
    if (claimInFlight) {
      return;
    }
    claimInFlight = true;
    timers.cancel(Internal.CLAIM_AGAIN);
    getContext()
        .pipeToSelf(
            node.metadata()
                .submit(
                    new MetadataCommand.ClaimLeadership(
                        setId, node.nodeId(), node.nodeEpoch().getAsLong(), set.leaderEpoch())),
            (reply, failure) -> reply == null ? new ClaimFailed(failure) : new ClaimDecided(reply));
  }

  private Behavior<Command> onClaimDecided(MetadataReply.LeadershipDecided reply) {
    claimInFlight = false;
    if (phase == Phase.CLAIMING) {
      if (reply.error() == Errors.NONE) {
        phase = Phase.LEADING;
        LOG.debug("Replica set {} was claimed by node {}", setId, node.nodeId());
        review();
      } else {
        LOG.debug(
            "The leadership claim for replica set {} was rejected: {}", setId, reply.message());
        claimLater();
      }
    }
    return this;
  }

  private Behavior<Command> onClaimFailed(Throwable failure) {
    claimInFlight = false;
    if (phase == Phase.CLAIMING) {
      LOG.info(
          "The leadership claim for replica set {} is not decided yet: {}",
          setId,
          failure.getMessage());
      claimLater();
    }
    return this;
  }

  private void claimLater() {
    timers.startSingleTimer(Internal.CLAIM_AGAIN, Internal.CLAIM_AGAIN, CLAIM_RETRY_INTERVAL);
  }

  private Behavior<Command> onStop() {
    @Nullable ReplicaSetImage set = set();
    if (phase == Phase.RESIGNING) {
      return this;
    }
    if (set == null
        || set.leader() != node.nodeId()
        || restartsHere()
        || LeaderPlacement.successor(node.metadata().image(), setId, node.nodeId()).isEmpty()) {
      return Behaviors.stopped();
    }
    phase = Phase.RESIGNING;
    CompletionStage<MetadataReply.LeadershipDecided> resigned =
        node.metadata()
            .submit(
                new MetadataCommand.ResignLeadership(
                    setId, node.nodeId(), node.nodeEpoch().getAsLong(), set.leaderEpoch()));
    getContext().pipeToSelf(resigned, (_, _) -> Internal.RESIGN_ENDED);
    timers.startSingleTimer(Internal.RESIGN_ENDED, RESIGN_TIMEOUT);
    return this;
  }

  /**
   * Returns whether sharding will start this entity on the same node again. A rebalance does that
   * if it has not seen the entity's claim yet, and a resignation would then cause two needless
   * leader changes.
   */
  private boolean restartsHere() {
    return !isLeaving
        && LeaderPlacement.choose(node.metadata().image(), setId)
            .equals(OptionalInt.of(node.nodeId()));
  }

  private @Nullable ReplicaSetImage set() {
    return node.metadata().image().replicaSets().get(setId);
  }
}
