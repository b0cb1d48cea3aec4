package io.milena.cluster.fencing;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.membership.Rejoin;
import io.milena.metadata.raft.RaftStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the decisions of {@link Rejoin}. While this node is fenced, the actor polls the
 * metadata leader's status and requests to be unfenced. It runs no timer otherwise.
 */
public final class RejoinActor extends AbstractOnMessageBehavior<RejoinActor.Command> {

  private static final Logger LOG = LoggerFactory.getLogger(RejoinActor.class);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The delay before a request is repeated. Its response is not awaited, because it may be lost.
   */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  sealed interface Command {}

  /** An image in which this node's registration has changed. */
  private record Changed(MetadataImage image) implements Command {}

  private record Polled(RaftStatus leader, long appliedIndex) implements Command {}

  private enum Internal implements Command {
    POLL,
    POLL_FAILED
  }

  private final int nodeId;
  private final Rejoin rules;
  private final MetadataMember member;
  private final TimerScheduler<Command> timers;
  private final CompletableFuture<String> unregistered;
  private boolean isFenced;

  /**
   * Starts monitoring a node that has been unfenced.
   *
   * @return a future that completes with a human-readable reason when the node has to register
   *     again
   */
  public static CompletableFuture<String> start(
      ActorSystem<?> system, MemberIdentity self, MetadataMember member) {
    CompletableFuture<String> unregistered = new CompletableFuture<>();
    ActorRef<Command> actor =
        system.systemActorOf(
            Behaviors.<Command>setup(context ->
                Behaviors.withTimers(
                    timers -> new RejoinActor(context, timers, self, member, unregistered))),
            "rejoin",
            Props.empty());
    member
        .service()
        .subscribe((delta, image) -> {
          if (delta.nodes().contains(self.nodeId())) {
            actor.tell(new Changed(image));
          }
        });
    return unregistered;
  }

  private RejoinActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      MemberIdentity self,
      MetadataMember member,
      CompletableFuture<String> unregistered) {
    super(context);
    this.nodeId = self.nodeId();
    this.rules = new Rejoin(self.nodeId(), self.incarnation());
    this.member = member;
    this.timers = timers;
    this.unregistered = unregistered;
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case Changed(MetadataImage image) -> onChanged(image);
      case Internal.POLL -> poll();
      case Internal.POLL_FAILED -> carryOut(rules.next(member.service().image(), false));
      case Polled(RaftStatus leader, long appliedIndex) ->
          carryOut(rules.next(member.service().image(), rules.isCaughtUp(leader, appliedIndex)));
    }
    return this;
  }

  private void onChanged(MetadataImage image) {
    Rejoin.Step step = rules.next(image, false);
    boolean wasFenced = isFenced;
    isFenced = step == Rejoin.Wait.CATCHING_UP;
    if (isFenced && !wasFenced) {
      member.events().countFencing();
      LOG.warn(
          "Node {} (this node) was fenced, because it was paused, overloaded or unreachable. It"
              + " leads no partitions until it has caught up with the metadata",
          nodeId);
    } else if (wasFenced && image.isLiveMember(nodeId) && step == Rejoin.Wait.NOTHING_TO_DO) {
      LOG.info("Node {} (this node) is no longer fenced", nodeId);
    }
    carryOut(step);
  }

  private void poll() {
    getContext()
        .pipeToSelf(
            member
                .leaderStatus()
                .thenCompose(leader ->
                    member
                        .status()
                        .thenApply(own -> new Polled(leader.status(), own.appliedIndex()))),
            (polled, _) -> polled == null ? Internal.POLL_FAILED : polled);
  }

  private void carryOut(Rejoin.Step step) {
    switch (step) {
      case Rejoin.Wait.NOTHING_TO_DO -> timers.cancel(Internal.POLL);
      case Rejoin.Wait.CATCHING_UP -> timers.startSingleTimer(Internal.POLL, POLL_INTERVAL);
      case Rejoin.Unfence(var command) -> {
        var _ = member.service().submit(command);
        timers.startSingleTimer(Internal.POLL, RETRY_INTERVAL);
      }
      case Rejoin.RegisterAgain(String reason) -> unregistered.complete(reason);
    }
  }
}
