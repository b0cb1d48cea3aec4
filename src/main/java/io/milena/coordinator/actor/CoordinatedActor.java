package io.milena.coordinator.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Signal;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.coordinator.Coordinated;
import io.milena.coordinator.CoordinatorRequest;
import io.milena.coordinator.Effects;
import io.milena.coordinator.Errand;
import io.milena.coordinator.Notice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * The actor for one coordinated entity. It has exclusive access to the entity's {@link Coordinated}
 * while it runs. The {@link PartitionActor} creates it when a request for the entity arrives. When
 * the entity is dormant and receives no requests, the actor returns the state machine to the
 * partition actor and stops.
 *
 * <p>Responses may be sent in any order. A response that depends on a write is sent only after
 * every in-sync replica has the write.
 */
final class CoordinatedActor extends AbstractOnMessageBehavior<CoordinatedActor.Command> {

  /** The time without requests after which the actor of a dormant entity is retired. */
  static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long a retired actor stays alive to reject requests that were already on their way to it.
   * If it stopped immediately, Akka would drop them and their callers would wait forever.
   */
  static final Duration RETIRED_GRACE = Duration.ofSeconds(2);

  /**
   * The maximum number of appends in flight. Further writes are rejected with
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  static final int APPENDS_UNDER_WAY_MAX = 1_000;

  sealed interface Command {}

  /**
   * A request together with the future for its response.
   *
   * @param <A> the type of the response
   */
  record Serve<A extends Message>(CoordinatorRequest<A> request, CompletableFuture<A> answer)
      implements Command {
    void refuse(Errors error) {
      answer.complete(request.refusal(error));
    }

    @SuppressWarnings("unchecked") // the state machine returns the request's response type
    void complete(Message response) {
      answer.complete((A) response);
    }
  }

  /** Removes state whose retention period has passed. */
  enum Expire implements Command {
    INSTANCE
  }

  /** Delivers a cluster event to the state machine. */
  record Heed(Notice notice) implements Command {}

  /** Returns the state machine to the partition actor if it is still dormant. */
  enum Retire implements Command {
    INSTANCE
  }

  /** Stops the actor because this node is no longer the coordinator. */
  enum Stop implements Command {
    INSTANCE
  }

  private record Appended(long appendId, Errors error) implements Command {}

  private record ErrandDone(Errand errand) implements Command {}

  private enum WakeUp implements Command {
    INSTANCE
  }

  private enum Idle implements Command {
    INSTANCE
  }

  private enum GraceOver implements Command {
    INSTANCE
  }

  private final Coordinated owned;
  private final CoordinatorLog log;
  private final Listing listing;
  private final ActorRef<PartitionActor.Command> partition;
  private final TimerScheduler<Command> timers;
  private final Map<Long, Serve<?>> unanswered = new HashMap<>();
  private final Map<Long, CompletableFuture<Errors>> appends = new HashMap<>();
  private final Map<Errand, CompletableFuture<Void>> errands = new HashMap<>(0);
  private long nextRequestId;
  private long armedForMs = Long.MAX_VALUE;

  /**
   * The state that was last listed. The initial value equals no real state, which forces an update:
   * an entry left by an earlier actor may have to be removed.
   */
  private @Nullable Object listedState = new Object();

  /**
   * @param resuming true if the entity has just been loaded, so that its session timeouts start now
   */
  static Behavior<Command> create(
      Coordinated owned,
      boolean resuming,
      CoordinatorLog log,
      Listing listing,
      ActorRef<PartitionActor.Command> partition) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          CoordinatedActor actor =
              new CoordinatedActor(context, owned, log, listing, partition, timers);
          context.setReceiveTimeout(IDLE_TIMEOUT, Idle.INSTANCE);
          if (resuming) {
            actor.run(owned.resume(log.now()));
          }
          return actor;
        }));
  }

  private CoordinatedActor(
      ActorContext<Command> context,
      Coordinated owned,
      CoordinatorLog log,
      Listing listing,
      ActorRef<PartitionActor.Command> partition,
      TimerScheduler<Command> timers) {
    super(context);
    this.owned = owned;
    this.log = log;
    this.listing = listing;
    this.partition = partition;
    this.timers = timers;
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    try {
      return switch (command) {
        case Serve<?> serve -> onServe(serve);
        case Appended appended -> onAppended(appended);
        case ErrandDone done -> onErrandDone(done.errand());
        case WakeUp _ -> onWakeUp();
        case Expire _ -> run(owned.expire(log.now()));
        case Heed heed -> run(owned.take(heed.notice(), log.now()));
        case Idle _ -> onIdle();
        case Retire _ -> onRetire();
        case Stop _ -> onStop();
        case GraceOver _ -> this;
      };
    } catch (RuntimeException broken) {
      // The in-memory state can no longer be trusted, so it is reloaded from the log.
      refuseAll(Errors.COORDINATOR_NOT_AVAILABLE);
      partition.tell(
          new PartitionActor.Broke(
              owned.key(), getContext().getSelf(), List.copyOf(appends.values()), broken));
      return retired(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }
  }

  @Override
  public Behavior<Command> onSignal(Signal signal) throws Exception {
    if (signal instanceof PostStop) {
      errands.values().forEach(errand -> errand.cancel(false));
      return this;
    }
    return super.onSignal(signal);
  }

  private Behavior<Command> onServe(Serve<?> serve) {
    if (serve.request().isRefusedWhenBusy() && owned.appendsUnderWay() >= APPENDS_UNDER_WAY_MAX) {
      serve.refuse(Errors.COORDINATOR_LOAD_IN_PROGRESS);
      return this;
    }
    long requestId = nextRequestId++;
    unanswered.put(requestId, serve);
    return run(owned.handle(requestId, serve.request(), log.now()));
  }

  private Behavior<Command> onAppended(Appended appended) {
    appends.remove(appended.appendId());
    return run(owned.appended(appended.appendId(), appended.error(), log.now()));
  }

  private Behavior<Command> onErrandDone(Errand errand) {
    errands.remove(errand);
    return run(owned.done(errand, log.now()));
  }

  private Behavior<Command> onWakeUp() {
    armedForMs = Long.MAX_VALUE;
    return run(owned.onTimer(log.now()));
  }

  private Behavior<Command> run(Effects effects) {
    ActorRef<Command> self = getContext().getSelf();
    for (Effects.Append append : effects.appends()) {
      CompletableFuture<Errors> written = log.append(append);
      appends.put(append.appendId(), written);
      written.thenAccept(error -> self.tell(new Appended(append.appendId(), error)));
    }
    for (Errand errand : effects.errands()) {
      CompletableFuture<Void> done = log.kind().run(errand, log.leaderEpoch());
      errands.put(errand, done);
      done.thenRun(() -> self.tell(new ErrandDone(errand)));
    }
    list(); // Update first, so that a client with a response sees the change in a listing.
    for (Effects.Reply reply : effects.replies()) {
      Serve<?> serve = unanswered.remove(reply.requestId());
      if (serve != null) {
        serve.complete(reply.response());
      }
    }
    arm();
    return this;
  }

  /**
   * Moves the timer only if the next deadline is earlier. A timer that fires early costs just one
   * check, so extending a session does not reschedule it.
   */
  private void arm() {
    long wakeAtMs = owned.wakeAtMs();
    if (wakeAtMs < armedForMs) {
      armedForMs = wakeAtMs;
      long delayMs = Math.max(1, wakeAtMs - log.now().monotonicMs());
      timers.startSingleTimer(WakeUp.INSTANCE, WakeUp.INSTANCE, Duration.ofMillis(delayMs));
    }
  }

  private void list() {
    Object state = owned.listedState();
    if (!Objects.equals(state, listedState)) {
      listedState = state;
      listing.update(owned);
    }
  }

  private Behavior<Command> onIdle() {
    if (owned.isDormant()) {
      partition.tell(new PartitionActor.Idle(owned.key(), getContext().getSelf()));
    }
    return this;
  }

  private Behavior<Command> onRetire() {
    if (!owned.isDormant()) {
      partition.tell(new PartitionActor.Active(owned.key(), getContext().getSelf()));
      return this;
    }
    partition.tell(new PartitionActor.Parked(owned));
    return retired(Errors.COORDINATOR_LOAD_IN_PROGRESS);
  }

  /**
   * Returns a behavior that rejects requests that are still arriving, and stops after the grace
   * period.
   */
  private Behavior<Command> retired(Errors refusal) {
    getContext().cancelReceiveTimeout();
    timers.cancelAll();
    errands.values().forEach(errand -> errand.cancel(false));
    timers.startSingleTimer(GraceOver.INSTANCE, GraceOver.INSTANCE, RETIRED_GRACE);
    return Behaviors.receiveMessage(late ->
        switch (late) {
          case Serve<?> serve -> {
            serve.refuse(refusal);
            yield Behaviors.same();
          }
          case GraceOver _ -> Behaviors.stopped();
          case Heed heed -> {
            partition.tell(
                new PartitionActor.Missed(owned.key(), getContext().getSelf(), heed.notice()));
            yield Behaviors.same();
          }
          case Appended _, ErrandDone _, WakeUp _, Expire _, Idle _, Retire _, Stop _ ->
              Behaviors.same();
        });
  }

  private Behavior<Command> onStop() {
    refuseAll(Errors.NOT_COORDINATOR);
    owned.stop();
    return retired(Errors.NOT_COORDINATOR);
  }

  private void refuseAll(Errors error) {
    List<Serve<?>> waiting = new ArrayList<>(unanswered.values());
    unanswered.clear();
    waiting.forEach(serve -> serve.refuse(error));
  }
}
