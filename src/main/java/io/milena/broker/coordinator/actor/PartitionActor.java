package io.milena.broker.coordinator.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.Signal;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.common.Durations;
import io.milena.common.TaskFailures;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the entities in one partition of a coordinator's topic during one leader epoch on this
 * node. It is created by {@link LeadershipActor}.
 *
 * <p>It loads the partition and then creates a {@link StateMachineActor} for each entity that
 * receives a request. Dormant entities without requests are parked here, without an actor. After a
 * stop command, it terminates once all its children have completed their pending requests and a
 * grace period for rejecting late requests has passed.
 */
final class PartitionActor extends AbstractOnMessageBehavior<PartitionActor.Command> {

  private static final Logger LOG = LoggerFactory.getLogger(PartitionActor.class);

  /** The delay before a failed load is retried. */
  private static final Duration LOAD_RETRY = Duration.ofSeconds(1);

  /** A prime, because the hash code of a key also determines its partition. */
  private static final int LOAD_SLICES = 17;

  sealed interface Command {}

  /** A request for an entity that has no entry in {@link Routes}. */
  record Route(StateMachineActor.Serve<?> serve) implements Command {}

  /** A cluster event that may affect the entities in this partition. */
  record DeliverEvent(CoordinatorEvent event) implements Command {}

  /**
   * Ends a transaction in this partition.
   *
   * @param reply completed with NONE once the marker is replicated and the transaction's records
   *     have been applied or discarded
   */
  record EndTransaction(TransactionMarker marker, CompletableFuture<Errors> reply)
      implements Command {}

  /** The leader epoch in which this partition was loaded has ended. */
  enum Stop implements Command {
    INSTANCE
  }

  /** An entity's actor has been idle and can be retired. */
  record Idle(String key, ActorRef<StateMachineActor.Command> actor) implements Command {}

  /** An actor that was instructed to retire is no longer dormant. */
  record Active(String key, ActorRef<StateMachineActor.Command> actor) implements Command {}

  /** A retired actor returns its state machine. */
  record Parked(CoordinatorStateMachine owned) implements Command {}

  /** An actor received an event after it had retired or failed, and could not process it. */
  record Missed(String key, ActorRef<StateMachineActor.Command> actor, CoordinatorEvent event)
      implements Command {}

  /** An entity's state machine threw an exception, which indicates a violated invariant. */
  record Failed(
      String key,
      ActorRef<StateMachineActor.Command> actor,
      List<CompletableFuture<Errors>> appends,
      RuntimeException cause)
      implements Command {}

  private record MarkerWritten(EndTransaction end, Errors error) implements Command {}

  private record Ended(String key, ActorRef<StateMachineActor.Command> actor) implements Command {}

  private record Loaded(Map<String, CoordinatorStateMachine> found) implements Command {}

  private record LoadFailed(Throwable cause) implements Command {}

  private record Reload(String key) implements Command {}

  private record ReloadFailed(String key, Throwable cause) implements Command {}

  private record Reloaded(String key, @Nullable CoordinatorStateMachine owned) implements Command {}

  private enum Load implements Command {
    INSTANCE
  }

  private enum EarlyTimeout implements Command {
    INSTANCE
  }

  private enum ExpiryTick implements Command {
    INSTANCE
  }

  private enum GraceExpired implements Command {
    INSTANCE
  }

  private final CoordinatorLog log;
  private final Routes routes;
  private final EntityBudgets budgets;
  private final PartitionHeap heap;
  private final Listing listing;
  private final TimerScheduler<Command> timers;
  private final Executor loader;

  /**
   * The parked entities, which have no actor. An existing entity is either here or has an actor in
   * {@link #live}.
   */
  private final Map<String, CoordinatorStateMachine> dormant = new HashMap<>();

  private final Map<String, ActorRef<StateMachineActor.Command>> live = new HashMap<>();

  /**
   * The entities that are being parked or reloaded, each with the events that occurred in the
   * meantime. Those events are delivered once the entity is available again.
   */
  private final Map<String, Set<CoordinatorEvent>> unavailable = new HashMap<>();

  private final Set<CoordinatorEvent> eventsWhileLoading = new LinkedHashSet<>();
  private final EarlyRequests early = new EarlyRequests();

  /** The markers that are being written. Their appends can outlast this actor. */
  private final Set<EndTransaction> pendingMarkers = new LinkedHashSet<>();

  /** Completes when everything that was in the log at the start of loading is replicated. */
  private CompletableFuture<Void> replicated = new CompletableFuture<>();

  /** The most room that was not enough to load the partition, or -1. */
  private long insufficientBytes = -1;

  private String lastLoadFailure = "";
  private boolean loaded;
  private boolean stopping;
  private boolean graceOver;

  static Behavior<Command> create(
      CoordinatorLog log, Executor loader, Routes routes, EntityBudgets budgets) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          context.getSelf().tell(Load.INSTANCE);
          return new PartitionActor(context, log, loader, routes, budgets, timers);
        }));
  }

  private PartitionActor(
      ActorContext<Command> context,
      CoordinatorLog log,
      Executor loader,
      Routes routes,
      EntityBudgets budgets,
      TimerScheduler<Command> timers) {
    super(context);
    this.log = log;
    this.routes = routes;
    this.budgets = budgets;
    this.heap = new PartitionHeap(budgets.state());
    this.timers = timers;
    this.listing = new Listing(log.leaderEpoch());
    this.loader = loader;
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case Route route -> onRoute(route.serve());
      case EndTransaction end -> onEndTransaction(end);
      case MarkerWritten written -> onMarkerWritten(written.end(), written.error());
      case Load _ -> onLoad();
      case Loaded done -> onLoaded(done.found());
      case LoadFailed failed -> onLoadFailed(failed.cause());
      case Idle idle -> onIdle(idle);
      case Active active -> onActive(active);
      case Parked parked -> onParked(parked.owned());
      case Missed missed -> onMissed(missed);
      case Failed broke -> onFailed(broke);
      case Reload reload -> reload(reload.key(), List.of());
      case ReloadFailed failed -> onReloadFailed(failed);
      case Reloaded reloaded -> onReloaded(reloaded);
      case Ended ended -> onEnded(ended);
      case EarlyTimeout _ -> {
        early.reject(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        yield this;
      }
      case ExpiryTick _ -> onExpiryTick();
      case DeliverEvent delivery -> onEvent(delivery.event());
      case Stop _ -> onStop();
      case GraceExpired _ -> onGraceOver();
    };
  }

  @Override
  public Behavior<Command> onSignal(Signal signal) throws Exception {
    if (signal instanceof PostStop) {
      heap.close();
      return this;
    }
    return super.onSignal(signal);
  }

  private Behavior<Command> onRoute(StateMachineActor.Serve<?> serve) {
    String key = serve.request().key();
    if (stopping) {
      serve.reject(Errors.NOT_COORDINATOR);
    } else if (!loaded && insufficientBytes >= 0) {
      serve.reject(Errors.COORDINATOR_NOT_AVAILABLE);
    } else if (!loaded) {
      early.hold(serve);
      if (!timers.isTimerActive(EarlyTimeout.INSTANCE)) {
        timers.startSingleTimer(
            EarlyTimeout.INSTANCE, EarlyTimeout.INSTANCE, EarlyRequests.HELD_MAX_TIME);
      }
    } else if (unavailable.containsKey(key)) {
      serve.reject(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    } else if (!live.containsKey(key)
        && !dormant.containsKey(key)
        && !budgets.tryCreate(key, serve.tenant())) {
      serve.reject(Errors.COORDINATOR_NOT_AVAILABLE);
    } else {
      actorOf(key).tell(serve);
    }
    return this;
  }

  private ActorRef<StateMachineActor.Command> actorOf(String key) {
    ActorRef<StateMachineActor.Command> actor = live.get(key);
    if (actor != null) {
      return actor;
    }
    CoordinatorStateMachine restorer = dormant.remove(key);
    return spawn(restorer == null ? log.kind().create(key) : restorer, false);
  }

  private ActorRef<StateMachineActor.Command> spawn(
      CoordinatorStateMachine owned, boolean resuming) {
    String key = owned.key();
    heap.count(owned, true);
    ActorRef<StateMachineActor.Command> actor =
        getContext()
            .spawnAnonymous(
                StateMachineActor.create(
                    owned, resuming, log, listing, budgets, heap, getContext().getSelf()),
                DispatcherSelector.fromConfig(Coordinator.DISPATCHER));
    getContext().watchWith(actor, new Ended(key, actor));
    live.put(key, actor);
    // A request must not overtake an earlier event, such as the deletion of a re-created topic.
    if (eventsWhileLoading.isEmpty()) {
      routes.put(key, actor);
    }
    return actor;
  }

  // ---- loading

  private Behavior<Command> onLoad() {
    if (stopping) {
      return this;
    }
    if (log.hasPendingAppends() || lacksRoom()) {
      timers.startSingleTimer(Load.INSTANCE, LOAD_RETRY);
    } else {
      // Records above the high watermark could still be lost, so wait until they are replicated
      // before serving requests from them.
      replicated = HighWatermark.reaches(log.replica(), log.replica().view().log().logEndOffset());
      CompletionStage<Map<String, CoordinatorStateMachine>> found =
          replicated.thenApplyAsync(_ -> loadAll(), loader);
      getContext()
          .pipeToSelf(
              found,
              (result, failure) -> failure == null ? new Loaded(result) : new LoadFailed(failure));
    }
    return this;
  }

  private boolean lacksRoom() {
    return insufficientBytes >= 0 && budgets.state().loadableBytes() <= insufficientBytes;
  }

  /**
   * Loads all entities. Until it is compacted, the log also has entities that were deleted later,
   * so a replay can need more heap than its result. It is then repeated for a few keys at a time.
   */
  private Map<String, CoordinatorStateMachine> loadAll() {
    try {
      return load(_ -> true);
    } catch (PartitionHeap.FullException _) {
      heap.clear();
    }
    Map<String, CoordinatorStateMachine> found = new HashMap<>();
    for (int i = 0; i < LOAD_SLICES; i++) {
      int slice = i;
      found.putAll(load(key -> Math.floorMod(key.hashCode(), LOAD_SLICES) == slice));
    }
    return found;
  }

  private Map<String, CoordinatorStateMachine> load(Predicate<String> wanted) {
    try {
      return log.load(wanted, heap);
    } catch (IOException failed) {
      throw new CompletionException(failed);
    }
  }

  private Behavior<Command> onLoaded(Map<String, CoordinatorStateMachine> found) {
    if (stopping) {
      return this;
    }
    loaded = true;
    if (insufficientBytes >= 0) {
      LOG.info("Loaded {}, because the heap now has room for it", log.replica().partition());
    }
    log.onLoadEnded();
    // A listing must be complete when it is published, although the new actors start later.
    found.values().forEach(listing::update);
    found.values().forEach(this::resume);
    List.copyOf(eventsWhileLoading).forEach(this::onEvent);
    eventsWhileLoading.clear();
    live.forEach(routes::put);
    routes.publish(log.partition(), listing);
    early.release(this::onRoute);
    Duration interval = Durations.ofMillis(log.kind().settings().expiryIntervalMs());
    timers.startTimerWithFixedDelay(ExpiryTick.INSTANCE, interval);
    return this;
  }

  /**
   * Resumes a loaded entity. It gets an actor if it needs timers or tasks, and is parked otherwise.
   */
  private void resume(CoordinatorStateMachine owned) {
    if (owned.needsActorOnResume()) {
      spawn(owned, true);
    } else {
      owned.resume(log.now());
      park(owned);
    }
  }

  private void park(CoordinatorStateMachine owned) {
    listing.update(owned);
    if (owned.exists() && owned.isDormant()) {
      dormant.put(owned.key(), owned);
      heap.count(owned, false);
    } else {
      heap.remove(owned.key());
      budgets.release(owned.key());
    }
  }

  private void onNoRoom(long bytes) {
    String cause =
        "no heap to load its state, which needs more than %d KiB: %s"
            .formatted(bytes / 1024, budgets.state().memory().describeState());
    log.reportNotLoaded(cause, CoordinatorLog.NO_ROOM_REMEDY);
    if (insufficientBytes < 0) {
      LOG.error(
          "The groups or transactions in {} are unavailable, because there is {}. {}",
          log.replica().partition(),
          cause,
          CoordinatorLog.NO_ROOM_REMEDY);
    }
    insufficientBytes = Math.max(insufficientBytes, bytes);
    timers.startSingleTimer(Load.INSTANCE, LOAD_RETRY);
  }

  private Behavior<Command> onLoadFailed(Throwable cause) {
    heap.clear();
    if (!stopping
        && Errors.maybeUnwrapException(cause) instanceof PartitionHeap.FullException full) {
      onNoRoom(full.insufficientBytes);
    } else if (!stopping) {
      log.reportNotLoaded(Errors.maybeUnwrapException(cause).toString(), TaskFailures.RETRIED);
      // A repair can wait for hours for a replica that is down.
      if (!cause.toString().equals(lastLoadFailure)) {
        lastLoadFailure = cause.toString();
        LOG.error(
            "Failed to load {}; its groups or transactions are unavailable. Retrying every {} s",
            log.replica().partition(),
            LOAD_RETRY.toSeconds(),
            cause);
      }
      timers.startSingleTimer(Load.INSTANCE, LOAD_RETRY);
    }
    return this;
  }

  // ---- entity lifecycle

  private void markUnavailable(String key) {
    unavailable.computeIfAbsent(key, _ -> new LinkedHashSet<>());
  }

  /**
   * Marks a parked or reloaded entity as available again and, if it still exists, delivers the
   * events that it missed.
   */
  private void markAvailable(CoordinatorStateMachine owned) {
    String key = owned.key();
    Set<CoordinatorEvent> missed = unavailable.remove(key);
    if (missed != null && (live.containsKey(key) || dormant.containsKey(key))) {
      for (CoordinatorEvent event : missed) {
        if (owned.isAffectedBy(event)) {
          actorOf(key).tell(new StateMachineActor.DeliverEvent(event));
        }
      }
    }
  }

  private Behavior<Command> onIdle(Idle idle) {
    if (!stopping && idle.actor().equals(live.get(idle.key()))) {
      routes.remove(idle.key(), idle.actor());
      markUnavailable(idle.key());
      idle.actor().tell(StateMachineActor.Retire.INSTANCE);
    }
    return this;
  }

  private Behavior<Command> onActive(Active active) {
    unavailable.remove(active.key());
    if (!stopping) {
      routes.put(active.key(), active.actor());
    }
    return this;
  }

  private Behavior<Command> onParked(CoordinatorStateMachine owned) {
    if (stopping) {
      return this; // The actor is still in its grace period; wait for it to terminate.
    }
    live.remove(owned.key());
    park(owned);
    markAvailable(owned);
    return this;
  }

  private Behavior<Command> onMissed(Missed missed) {
    String key = missed.key();
    CoordinatorEvent event = missed.event();
    Set<CoordinatorEvent> remembered = unavailable.get(key);
    if (remembered != null) {
      remembered.add(event);
      return this;
    }
    if (event instanceof CoordinatorEvent.TransactionEnded) {
      // An entity that has become available since then already knows of this event, either from
      // this actor or from the marker that it replayed. The producer may have started another
      // transaction, which this event must not end.
      return this;
    }
    ActorRef<StateMachineActor.Command> successor = live.get(key);
    CoordinatorStateMachine restorer = dormant.get(key);
    if (!stopping
        && ((successor != null && !successor.equals(missed.actor()))
            || (restorer != null && restorer.isAffectedBy(event)))) {
      actorOf(key).tell(new StateMachineActor.DeliverEvent(event));
    }
    return this;
  }

  private Behavior<Command> onFailed(Failed broke) {
    String key = broke.key();
    LOG.error(
        "The coordinator state of {} in {} failed unexpectedly; reloading it from the log",
        key,
        log.replica().partition(),
        broke.cause());
    log.reportFailure(broke.cause());
    if (stopping) {
      return this;
    }
    live.remove(key, broke.actor());
    routes.remove(key, broke.actor());
    markUnavailable(key);
    return reload(key, broke.appends());
  }

  private Behavior<Command> reload(String key, List<CompletableFuture<Errors>> after) {
    CompletionStage<Reloaded> reloaded =
        CompletableFuture.allOf(after.toArray(CompletableFuture[]::new))
            .thenApplyAsync(_ -> new Reloaded(key, load(key::equals).get(key)), loader);
    getContext()
        .pipeToSelf(
            reloaded,
            (result, failure) -> failure == null ? result : new ReloadFailed(key, failure));
    return this;
  }

  private Behavior<Command> onReloadFailed(ReloadFailed failed) {
    heap.remove(failed.key());
    if (stopping) {
      return this;
    }
    LOG.error(
        "Failed to reload {} from {}; it is unavailable. Retrying in {} s",
        failed.key(),
        log.replica().partition(),
        LOAD_RETRY.toSeconds(),
        failed.cause());
    log.reportFailure(failed.cause());
    timers.startSingleTimer(failed.key(), new Reload(failed.key()), LOAD_RETRY);
    return this;
  }

  private Behavior<Command> onReloaded(Reloaded reloaded) {
    CoordinatorStateMachine owned = reloaded.owned();
    if (owned == null) {
      unavailable.remove(reloaded.key());
      listing.remove(reloaded.key());
      heap.remove(reloaded.key());
      budgets.release(reloaded.key());
    } else if (!stopping) {
      resume(owned);
      markAvailable(owned);
    }
    return this;
  }

  private Behavior<Command> onEnded(Ended ended) {
    routes.remove(ended.key(), ended.actor());
    boolean unexpected = live.remove(ended.key(), ended.actor());
    if (stopping) {
      heap.remove(ended.key());
      return stoppedIfDone();
    }
    if (unexpected) {
      // The actor died without reporting a failure. Delay the reload to avoid a tight crash loop.
      markUnavailable(ended.key());
      timers.startSingleTimer(ended.key(), new Reload(ended.key()), LOAD_RETRY);
    }
    return this;
  }

  // ---- events

  private Behavior<Command> onExpiryTick() {
    Moment now = log.now();
    live.values().forEach(actor -> actor.tell(StateMachineActor.Expire.INSTANCE));
    List<String> due =
        dormant.values().stream()
            .filter(each -> each.hasSomethingToExpire(now))
            .map(CoordinatorStateMachine::key)
            .toList();
    due.forEach(key -> actorOf(key).tell(StateMachineActor.Expire.INSTANCE));
    return this;
  }

  private Behavior<Command> onEvent(CoordinatorEvent event) {
    if (stopping) {
      return this; // A new actor would take over its entity's route with outdated state.
    }
    if (!loaded) {
      eventsWhileLoading.add(event);
      return this;
    }
    unavailable.values().forEach(missed -> missed.add(event));
    StateMachineActor.DeliverEvent delivery = new StateMachineActor.DeliverEvent(event);
    live.values().forEach(actor -> actor.tell(delivery));
    List<String> affected =
        dormant.values().stream()
            .filter(each -> each.isAffectedBy(event))
            .map(CoordinatorStateMachine::key)
            .toList();
    affected.forEach(key -> actorOf(key).tell(delivery));
    return this;
  }

  private Behavior<Command> onEndTransaction(EndTransaction end) {
    if (stopping || !loaded) {
      end.reply().complete(stopping ? Errors.NOT_COORDINATOR : Errors.COORDINATOR_LOAD_IN_PROGRESS);
      return this;
    }
    pendingMarkers.add(end);
    getContext().pipeToSelf(log.append(end.marker()), (error, _) -> new MarkerWritten(end, error));
    return this;
  }

  /**
   * Delivers the event before responding, so that the end of this transaction cannot be applied to
   * the producer's next one.
   */
  private Behavior<Command> onMarkerWritten(EndTransaction end, Errors error) {
    if (WriteErrors.isInLog(error)) {
      onEvent(
          new CoordinatorEvent.TransactionEnded(
              end.marker().producerId(), end.marker().committed()));
    }
    pendingMarkers.remove(end);
    end.reply().complete(error);
    return this;
  }

  private Behavior<Command> onStop() {
    stopping = true;
    timers.cancelAll();
    early.reject(Errors.NOT_COORDINATOR);
    pendingMarkers.forEach(end -> end.reply().complete(Errors.NOT_COORDINATOR));
    replicated.cancel(false);
    routes.withdraw(log.partition(), listing);
    Stream.of(live, dormant, unavailable).forEach(each -> each.keySet().forEach(budgets::release));
    // A successor may be about to load the same entities.
    dormant.keySet().forEach(heap::remove);
    dormant.clear();
    log.onLoadEnded();
    live.forEach((key, actor) -> {
      routes.remove(key, actor);
      actor.tell(StateMachineActor.Stop.INSTANCE);
    });
    timers.startSingleTimer(
        GraceExpired.INSTANCE, GraceExpired.INSTANCE, StateMachineActor.RETIRED_GRACE);
    return this;
  }

  private Behavior<Command> onGraceOver() {
    graceOver = true;
    return stoppedIfDone();
  }

  private Behavior<Command> stoppedIfDone() {
    return graceOver && live.isEmpty() ? Behaviors.stopped() : this;
  }
}
