package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.metadata.actor.MetadataQuorum.Command;
import io.milena.metadata.actor.MetadataQuorum.Drained;
import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.command.MetadataCommand.CompleteHandovers;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.Handover;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Drains the leaders for which a {@link io.milena.metadata.placement.HandoverGate} waits, and then
 * queues the command again. Only {@link MetadataQuorum} may use this class.
 */
final class Handovers {

  /** The time for which a leader accepts appends after a deferred handover has failed. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  private final LeaderDrainer drainer;
  private final CommandQueue commands;
  private final ActorRef<Command> self;
  private final TimerScheduler<Command> timers;

  /** Whether a {@link CompleteHandovers} will follow, which finds all deferred handovers again. */
  private boolean isCompleting;

  Handovers(
      LeaderDrainer drainer,
      CommandQueue commands,
      ActorRef<Command> self,
      TimerScheduler<Command> timers) {
    this.drainer = drainer;
    this.commands = commands;
    this.self = self;
    this.timers = timers;
  }

  /** Starts the drains for a command whose decision has been discarded. */
  void await(Request request, MetadataImage image, List<Handover> awaited) {
    var _ =
        drainer
            .drain(image, awaited)
            .whenComplete((drained, _) ->
                self.tell(
                    new Drained(request, image, awaited, drained == null ? Set.of() : drained)));
  }

  /** Starts the drains that a decision has left to a later one. */
  void defer(MetadataImage image, List<Handover> deferred) {
    if (!isCompleting) {
      isCompleting = true;
      await(completion(), image, deferred);
    }
  }

  void onDrained(Drained result) {
    result.request().handovers().onDrained(result.image(), result.requested(), result.succeeded());
    commands.waiting().addFirst(result.request()); // The leaders are paused until it is decided.
    if (result.request().command() instanceof CompleteHandovers) {
      isCompleting = !result.succeeded().containsAll(result.requested());
      if (isCompleting) {
        timers.startSingleTimer(MetadataQuorum.Internal.RETRY_HANDOVERS, RETRY_DELAY);
      }
    }
  }

  /** Checks for deferred handovers again. */
  void retry() {
    isCompleting = false;
    commands.add(completion());
  }

  /** Continues the handovers that the previous quorum leader may have deferred. */
  void onLeadership(MetadataImage image) {
    if (image.balance().modes().containsValue(NodeMode.MAINTENANCE)
        || image.replicaSets().values().stream().anyMatch(ReplicaSetImage::isReassigning)) {
      commands.add(completion());
    }
  }

  private static Request completion() {
    return new Request(new CompleteHandovers(), ReplyTarget.NoReply.INSTANCE, 0);
  }
}
