package io.milena.broker.coordinator.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Signal;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.Effects;
import io.milena.common.Durations;
import io.milena.replication.actor.dispatch.CarrierMailbox;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The actor for one coordinated entity. It has exclusive access to the entity's {@link
 * CoordinatorStateMachine} while it runs. The {@link PartitionActor} creates it when a request for
 * the entity arrives. When the entity is dormant and receives no requests, the actor returns the
 * state machine to the partition actor and stops.
 *
 * <p>An idle actor runs on the network loop that sends it a message, and moves to a background
 * thread for a step that may be long.
 *
 * <p>Responses may be sent in any order. A response that depends on a write is sent only after
 * every in-sync replica has the write.
 */
final class StateMachineActor extends AbstractOnMessageBehavior<StateMachineActor.Command> {

  /**
   * The actor of a dormant entity is retired after one such interval without requests. A periodic
   * check is cheaper than Akka's receive timeout, which is rescheduled for every message.
   */
  static final Duration IDLE_CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * How long a retired actor stays alive to reject requests that were already on their way to it.
   * If it stopped immediately, Akka would drop them and their callers would wait forever.
   */
  static final Duration RETIRED_GRACE = Duration.ofSeconds(2);

  /**
   * The maximum number of appends in flight. Further writes are rejected with
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  static final int APPENDS_IN_FLIGHT_MAX = 1_000;

  sealed interface Command {}

  /**
   * A request together with the future for its response.
   *
   * @param tenant the tenant that sent the request
   * @param <A> the type of the response
   */
  record Serve<A>(String tenant, CoordinatorRequest<A> request, CompletableFuture<A> future)
      implements Command {
    void reject(Errors error) {
      future.complete(request.errorResponse(error));
    }

    @SuppressWarnings("unchecked") // the state machine returns the request's response type
    void complete(Object response) {
      future.complete((A) response);
    }
  }

  /** Removes state whose retention period has passed. */
  enum Expire implements Command {
    INSTANCE
  }

  /** Delivers a cluster event to the state machine. */
  record DeliverEvent(CoordinatorEvent event) implements Command {}

  /** Returns the state machine to the partition actor if it is still dormant. */
  enum Retire implements Command {
    INSTANCE
  }

  /** Stops the actor because this node is no longer the coordinator. */
  enum Stop implements Command {
    INSTANCE
  }

  private record Appended(long appendId, int recordCount, Errors error) implements Command {}

  private record TaskCompleted(CoordinatorTask task, @Nullable Object result) implements Command {}

  private enum WakeUp implements Command {
    INSTANCE
  }

  private enum Idle implements Command {
    INSTANCE
  }

  private enum GraceExpired implements Command {
    INSTANCE
  }

  private final CoordinatorStateMachine stateMachine;
  private final CoordinatorLog log;
  private final Listing listing;
  private final EntityBudgets budgets;
  private final PartitionHeap heap;
  private final ActorRef<PartitionActor.Command> partition;
  private final TimerScheduler<Command> timers;
  private final Map<Long, Serve<?>> pendingRequests = new HashMap<>();
  private final Map<Long, CompletableFuture<Errors>> appends = new HashMap<>();
  private final Map<CoordinatorTask, CompletableFuture<?>> tasks = new HashMap<>(0);
  private long nextRequestId;
  private boolean hasRunSinceIdleCheck;
  private long armedForMs = Long.MAX_VALUE;
  private long retainedBytes;

  /** The tenant of the last request that could add state. It is charged for all later growth. */
  private @Nullable String growingTenant;

  /**
   * The state that was last listed. The initial value equals no real state, which forces an update:
   * an entry left by an earlier actor may have to be removed.
   */
  private @Nullable Object listedState = new Object();

  /**
   * @param resuming true if the entity has just been loaded, so that its session timeouts start now
   */
  static Behavior<Command> create(
      CoordinatorStateMachine owned,
      boolean resuming,
      CoordinatorLog log,
      Listing listing,
      EntityBudgets budgets,
      PartitionHeap heap,
      ActorRef<PartitionActor.Command> partition) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          StateMachineActor actor =
              new StateMachineActor(context, owned, log, listing, budgets, heap, partition, timers);
          timers.startTimerWithFixedDelay(Idle.INSTANCE, IDLE_CHECK_INTERVAL);
          if (resuming) {
            actor.run(owned.resume(log.now()));
          }
          return actor;
        }));
  }

  private StateMachineActor(
      ActorContext<Command> context,
      CoordinatorStateMachine stateMachine,
      CoordinatorLog log,
      Listing listing,
      EntityBudgets budgets,
      PartitionHeap heap,
      ActorRef<PartitionActor.Command> partition,
      TimerScheduler<Command> timers) {
    super(context);
    this.stateMachine = stateMachine;
    this.log = log;
    this.listing = listing;
    this.budgets = budgets;
    this.heap = heap;
    this.retainedBytes = stateMachine.retainedBytes();
    this.partition = partition;
    this.timers = timers;
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    try {
      if (!isShort(command) && CarrierMailbox.moveToBackground(getContext(), command)) {
        return this;
      }
      return switch (command) {
        case Serve<?> serve -> onServe(serve);
        case Appended appended -> onAppended(appended);
        case TaskCompleted done -> onTaskCompleted(done);
        case WakeUp _ -> onWakeUp();
        case Expire _ -> run(stateMachine.expire(log.now()));
        case DeliverEvent delivery -> run(stateMachine.onEvent(delivery.event(), log.now()));
        case Idle _ -> onIdle();
        case Retire _ -> onRetire();
        case Stop _ -> onStop();
        case GraceExpired _ -> this;
      };
    } catch (RuntimeException broken) {
      // The in-memory state can no longer be trusted, so it is reloaded from the log.
      rejectAll(Errors.COORDINATOR_NOT_AVAILABLE);
      partition.tell(
          new PartitionActor.Failed(
              stateMachine.key(), getContext().getSelf(), List.copyOf(appends.values()), broken));
      return retired(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }
  }

  private boolean isShort(Command command) {
    return switch (command) {
      case Serve<?> serve -> stateMachine.isShort(serve.request());
      case Appended appended ->
          appended.recordCount() <= CoordinatorStateMachine.SHORT_STEP_ITEMS_MAX
              && stateMachine.isAppendCompletionShort();
      case TaskCompleted _ -> stateMachine.isTaskCompletionShort();
      case DeliverEvent delivery -> delivery.event() instanceof CoordinatorEvent.TransactionEnded;
      case Idle _, Retire _, GraceExpired _ -> true;
      case WakeUp _, Expire _, Stop _ -> false;
    };
  }

  @Override
  public Behavior<Command> onSignal(Signal signal) throws Exception {
    if (signal instanceof PostStop) {
      tasks.values().forEach(task -> task.cancel(false));
      return this;
    }
    return super.onSignal(signal);
  }

  private Behavior<Command> onServe(Serve<?> serve) {
    if (serve.request().isRejectedWhenBusy()
        && stateMachine.appendsInFlight() >= APPENDS_IN_FLIGHT_MAX) {
      serve.reject(Errors.COORDINATOR_LOAD_IN_PROGRESS);
      return this;
    }
    if (!reserveGrowth(serve)) {
      serve.reject(Errors.COORDINATOR_NOT_AVAILABLE);
      return this;
    }
    long requestId = nextRequestId++;
    pendingRequests.put(requestId, serve);
    return run(stateMachine.handle(requestId, serve.request(), log.now()));
  }

  /**
   * Reserves what a request may add until its response, by which time {@link #chargeGrowth} has
   * seen what it did add. Nodes are exempt, because they send requests for all tenants.
   */
  private boolean reserveGrowth(Serve<?> serve) {
    long bytes =
        serve.tenant().equals(Coordinator.NODES) ? 0 : stateMachine.growthBytes(serve.request());
    if (bytes <= 0) {
      return true;
    }
    Object reservation = new Object();
    if (!budgets.growth().tryAdd(reservation, serve.tenant(), bytes)) {
      return false;
    }
    budgets.state().add(bytes);
    serve
        .future()
        .whenComplete((_, _) -> {
          budgets.growth().release(reservation);
          budgets.state().add(-bytes);
        });
    growingTenant = serve.tenant();
    return true;
  }

  private void chargeGrowth() {
    long added = stateMachine.retainedBytes() - retainedBytes;
    if (added == 0) {
      return;
    }
    retainedBytes += added;
    heap.count(stateMachine, true);
    if (added < 0) {
      budgets.growth().release(stateMachine.key(), -added);
    } else if (growingTenant != null) {
      budgets.growth().add(stateMachine.key(), growingTenant, added);
    }
  }

  private Behavior<Command> onAppended(Appended appended) {
    appends.remove(appended.appendId());
    return run(stateMachine.appended(appended.appendId(), appended.error(), log.now()));
  }

  private Behavior<Command> onTaskCompleted(TaskCompleted done) {
    tasks.remove(done.task());
    return run(stateMachine.onTaskCompleted(done.task(), done.result(), log.now()));
  }

  private Behavior<Command> onWakeUp() {
    armedForMs = Long.MAX_VALUE;
    return run(stateMachine.onTimer(log.now()));
  }

  private Behavior<Command> run(Effects effects) {
    hasRunSinceIdleCheck = true;
    ActorRef<Command> self = getContext().getSelf();
    for (Effects.Append append : effects.appends()) {
      CompletableFuture<Errors> written = log.append(append);
      appends.put(append.appendId(), written);
      written.thenAccept(
          error -> self.tell(new Appended(append.appendId(), append.records().size(), error)));
    }
    for (CoordinatorTask task : effects.tasks()) {
      CompletableFuture<?> done = log.kind().run(task, log.leaderEpoch());
      tasks.put(task, done);
      done.thenAccept(result -> self.tell(new TaskCompleted(task, result)));
    }
    chargeGrowth();
    list(); // Update first, so that a client with a response sees the change in a listing.
    for (Effects.Reply reply : effects.replies()) {
      Serve<?> serve = pendingRequests.remove(reply.requestId());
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
    long wakeAtMs = stateMachine.wakeAtMs();
    if (wakeAtMs < armedForMs) {
      armedForMs = wakeAtMs;
      long delayMs = Math.max(1, wakeAtMs - log.now().monotonicMs());
      timers.startSingleTimer(WakeUp.INSTANCE, WakeUp.INSTANCE, Durations.ofMillis(delayMs));
    }
  }

  private void list() {
    Object state = stateMachine.listedState();
    if (!Objects.equals(state, listedState)) {
      listedState = state;
      listing.update(stateMachine);
    }
  }

  private Behavior<Command> onIdle() {
    if (!hasRunSinceIdleCheck && stateMachine.isDormant()) {
      partition.tell(new PartitionActor.Idle(stateMachine.key(), getContext().getSelf()));
    }
    hasRunSinceIdleCheck = false;
    return this;
  }

  private Behavior<Command> onRetire() {
    if (!stateMachine.isDormant()) {
      partition.tell(new PartitionActor.Active(stateMachine.key(), getContext().getSelf()));
      return this;
    }
    partition.tell(new PartitionActor.Parked(stateMachine));
    return retired(Errors.COORDINATOR_LOAD_IN_PROGRESS);
  }

  /**
   * Returns a behavior that rejects requests that are still arriving, and stops after the grace
   * period.
   */
  private Behavior<Command> retired(Errors error) {
    timers.cancelAll();
    tasks.values().forEach(task -> task.cancel(false));
    timers.startSingleTimer(GraceExpired.INSTANCE, GraceExpired.INSTANCE, RETIRED_GRACE);
    return Behaviors.receiveMessage(late ->
        switch (late) {
          case Serve<?> serve -> {
            serve.reject(error);
            yield Behaviors.same();
          }
          case GraceExpired _ -> Behaviors.stopped();
          case DeliverEvent delivery -> {
            partition.tell(
                new PartitionActor.Missed(
                    stateMachine.key(), getContext().getSelf(), delivery.event()));
            yield Behaviors.same();
          }
          case Appended _, TaskCompleted _, WakeUp _, Expire _, Idle _, Retire _, Stop _ ->
              Behaviors.same();
        });
  }

  private Behavior<Command> onStop() {
    rejectAll(Errors.NOT_COORDINATOR);
    stateMachine.stop();
    return retired(Errors.NOT_COORDINATOR);
  }

  private void rejectAll(Errors error) {
    List<Serve<?>> waiting = new ArrayList<>(pendingRequests.values());
    pendingRequests.clear();
    waiting.forEach(serve -> serve.reject(error));
  }
}
