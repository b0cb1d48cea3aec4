package io.milena.replication.actor.replica;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.Behavior;
import akka.actor.typed.ExtensibleBehavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.Durations;
import io.milena.common.TaskFailures;
import io.milena.common.budget.NodeMemory;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.LogSummary.Condition;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.actor.dispatch.CarrierMailbox;
import io.milena.replication.actor.replica.ReplicaActor.Environment;
import io.milena.replication.actor.replica.ReplicaLifecycle.Closed;
import io.milena.replication.actor.replica.ReplicaLifecycle.Damaged;
import io.milena.replication.actor.replica.ReplicaLifecycle.Repairing;
import io.milena.replication.actor.replica.ReplicaLifecycle.Serving;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.scrub.LossAcceptance;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LostRange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises a {@link ReplicaActor} within the same actor, as {@code Behaviors.supervise} does. It
 * owns the {@link ReplicaLifecycle}, and outlives every failure and repair of the log.
 *
 * <p>It also holds the commands that arrive while the persistent actor waits for its journal.
 * Akka's stash would drop them beyond its capacity, and empties itself by a recursion. The requests
 * of clients count against a budget, which bounds this queue as it bounds the mailbox.
 */
final class SupervisedReplica extends ExtensibleBehavior<Object> {

  private static final Logger LOG = LoggerFactory.getLogger(SupervisedReplica.class);

  /** How long a closed actor keeps rejecting in-flight commands before it stops. */
  private static final Duration LINGER = Duration.ofSeconds(10);

  /** The delay before a postponed attempt to open the log, or a failed repair, is repeated. */
  private static final long RETRY_MS = 1_000;

  /** Only the actor may complete an operation on a log that it serves. */
  private static final ManifestFile.Writer FORBIDDEN =
      (file, _) -> {
        throw new IllegalStateException("a replica is serving " + file.directory());
      };

  private final ActorContext<ReplicaCommand> context;
  private final ReplicaHandle handle;
  private final Environment environment;
  private final TimerScheduler<ReplicaCommand> timers;

  private final OperationRunner operations;

  /** The commands that have not begun, in the order of their arrival. Null if there are none. */
  private @Nullable ArrayDeque<ReplicaCommand> waiting;

  private boolean isSlowOperation;
  private boolean isMoving;
  private boolean isStopped;
  private List<LostRange> reportedLosses = List.of();

  /** Not null exactly in the state {@link Serving}. */
  private @Nullable ServingReplica serving;

  /** The log, also after it has failed, until it is opened again. */
  private @Nullable PartitionLog log;

  private ReplicaCommand.@Nullable Role role;

  /** A deletion that waits until no other thread is opening the log. */
  private ReplicaCommand.@Nullable Delete deletion;

  SupervisedReplica(
      ActorContext<ReplicaCommand> context,
      ReplicaHandle handle,
      Environment environment,
      TimerScheduler<ReplicaCommand> timers) {
    this.context = context;
    this.handle = handle;
    this.environment = environment;
    this.timers = timers;
    this.operations = new OperationRunner(context, handle, environment.persistence());
    handle.mailbox().onActorStarted(context.getSelf());
    environment.supervisor().open(handle);
  }

  @Override
  public Behavior<Object> receive(TypedActorContext<Object> ignored, Object message) {
    if (!(message instanceof ReplicaCommand command)) {
      operations.deliver(message);
    } else if (!(command instanceof ReplicaCommand.Resume)) {
      if (waiting == null && canBegin(command)) {
        execute(command);
      } else {
        waiting().addLast(command);
      }
    }
    executeWaiting();
    reportLosses();
    return isStopped ? Behaviors.stopped() : this;
  }

  /** Starts the repair of each loss that the log was opened with, or has copied as a gap. */
  private void reportLosses() {
    List<LostRange> losses = handle.view().log().losses();
    if (serving != null && !losses.isEmpty() && !losses.equals(reportedLosses)) {
      reportedLosses = losses;
      losses.forEach(loss -> handle.onCorruptRead(loss.firstOffset()));
    }
  }

  private ArrayDeque<ReplicaCommand> waiting() {
    if (waiting == null) {
      waiting = new ArrayDeque<>(4);
    }
    return waiting;
  }

  /** Continues until no command is left, or the next one needs the journal or another thread. */
  private void executeWaiting() {
    while (!isMoving) {
      ArrayDeque<ReplicaCommand> commands = waiting;
      if (operations.canResume()) {
        if (!(isSlowOperation && moveToBackground())) {
          ReplicaCommand command = requireNonNull(operations.current());
          try {
            operations.deliver(OperationRunner.RESUME);
          } catch (Exception | AssertionError failure) {
            onFailure(command, failure);
          }
        }
      } else if (commands != null && canBegin(commands.getFirst())) {
        waiting = commands.size() == 1 ? null : commands;
        execute(commands.removeFirst());
      } else {
        break;
      }
    }
    isMoving = false;
  }

  private boolean canBegin(ReplicaCommand command) {
    if (serving != null) {
      return operations.isIdle() && !(serving.isSlow(command) && moveToBackground());
    }
    return switch (command) {
      case ReplicaCommand.Replay _ -> operations.isIdle();
      case ReplicaCommand.PersistRecovery persist ->
          operations.isIdle() && operations.isReadyFor(persist.file());
      default -> true; // The others are rejected without a delay, even if the disk is stalled.
    };
  }

  /** Returns whether the actor must return, and continues on a thread on which it may sync. */
  private boolean moveToBackground() {
    isMoving = CarrierMailbox.moveToBackground(context, OperationRunner.RESUME);
    return isMoving;
  }

  private void execute(ReplicaCommand command) {
    if (handle.state() instanceof Closed) {
      onClosed(command);
      return;
    }
    try {
      switch (command) {
        case ReplicaCommand.Role assigned -> onRole(assigned);
        case ReplicaCommand.Operation operation when serving != null -> begin(operation, serving);
        case ReplicaCommand.Operation _ -> command.reject(handle.partition());
        case ReplicaCommand.Replay(var directory, var reply) -> operations.replay(directory, reply);
        case ReplicaCommand.PersistRecovery _ -> {
          isSlowOperation = false;
          operations.deliver(command);
        }
        case ReplicaCommand.OpenResult result -> onOpenResult(result);
        case ReplicaCommand.Retry _ -> onRetry();
        case ReplicaCommand.Close close -> onClose(close);
        case ReplicaCommand.Delete delete -> onDelete(delete);
        case ReplicaCommand.Resume _, ReplicaCommand.Stop _ ->
            throw new IllegalArgumentException(
                command + " is not expected while " + handle.state());
      }
    } catch (Exception | AssertionError failure) {
      onFailure(command, failure);
    }
  }

  private void begin(ReplicaCommand.Operation operation, ServingReplica replica) {
    isSlowOperation = replica.isSlow(operation);
    operations.begin(operation, replica, requireNonNull(log).manifest());
  }

  private void onFailure(ReplicaCommand command, Throwable failure) {
    ReplicaView last = handle.view();
    onFailure(
        failure,
        condition ->
            LogSummary.of(
                last.log(), LogSummary.Position.of(last.log(), last.highWatermark()), condition));
    command.reject(handle.partition());
  }

  private void onOpenResult(ReplicaCommand.OpenResult result) {
    if (deletion != null) {
      log = result instanceof ReplicaCommand.Opened opened ? opened.log() : null;
      release(deletion);
      return;
    }
    switch (result) {
      case ReplicaCommand.Opened opened -> serve(opened);
      case ReplicaCommand.OpenFailed(Throwable cause, LogSummary remainder) ->
          onFailure(cause, _ -> remainder);
      case ReplicaCommand.NotOpened(Damage damage) -> {
        boolean isNew = !damage.equals(handle.state().damage());
        goOffline(new Damaged(damage));
        if (isNew) {
          environment.supervisor().report(handle);
        }
        retryAfter(RETRY_MS);
      }
      case ReplicaCommand.Unassigned _ ->
          close(Errors.NOT_LEADER_OR_FOLLOWER, handle.partition() + " is no longer on this node");
      case ReplicaCommand.OpenPostponed(Throwable cause) -> {
        if (handle.view().role() != ReplicaRole.OFFLINE) {
          LOG.error(
              "The log of {} cannot be opened yet and stays offline until a retry succeeds: {}",
              handle.partition(),
              cause.getMessage());
          handle.publish(EmptyViews.OFFLINE);
        }
        var _ = environment.supervisor().onFailure(handle, cause, TaskFailures.RETRIED);
        retryAfter(RETRY_MS);
      }
    }
    handle.onFirstResult(context.getSelf());
  }

  private void serve(ReplicaCommand.Opened opened) {
    requireHeap(opened.log());
    ReplicaConfig config = handle.config();
    log = opened.log();
    log.updateConfig(config.log());
    log.manifest().writeWith(FORBIDDEN);
    handle.onLogOpened(log, opened.highWatermark());
    serving =
        new ServingReplica(
            new ServedLog(
                context.getSelf(),
                handle,
                log,
                config,
                opened.highWatermark(),
                environment,
                timers));
    serving.start();
    handle.state(new Serving());
    environment.supervisor().onServing(handle);
    if (role != null) {
      waiting().addFirst(role);
    }
    // These repairs are listed in Diagnostics, and retried until a replica has the records.
    opened.corruptRanges().forEach(range -> handle.onCorruptRead(range.firstOffset()));
    reportedLosses = List.of();
  }

  /** Closes a log whose producers do not fit. The replica then goes offline and is restarted. */
  private void requireHeap(PartitionLog opened) {
    long bytes = opened.producerHeapBytes();
    if (bytes > 0 && bytes > environment.producers().loadableBytes()) {
      opened.discard();
      throw LogFailedException.ofHeap(
          opened.directory(),
          "there is no heap for the %d KiB of its producers: %s. %s"
              .formatted(
                  Math.ceilDiv(bytes, 1024),
                  environment.producers().memory().describeState(),
                  NodeMemory.REMEDY));
    }
  }

  private void onRole(ReplicaCommand.Role assigned) {
    role = assigned;
    boolean isListedOffline = assigned instanceof ReplicaCommand.ListedOffline;
    if (serving != null) {
      begin(assigned, serving);
    }
    // Reports can be reordered, so every disagreement with the metadata is reported again.
    if (isListedOffline ? serving != null : handle.state().damage() != null) {
      environment.supervisor().report(handle);
    }
    if (!(handle.state().damage() instanceof Damage.Interrupted && isRetryScheduled())) {
      repairIfPossible();
    }
  }

  private void onRetry() {
    if (handle.state() instanceof Damaged) {
      repairIfPossible();
    } else {
      environment.supervisor().reopen(handle);
    }
  }

  private void repairIfPossible() {
    if (!(handle.state() instanceof Damaged damaged
        && role instanceof ReplicaCommand.ListedOffline(ReplicaSetImage set))) {
      return;
    }
    ReplicaLifecycle next =
        damaged.onListedOffline(set, environment.nodeId(), handle.config().allowsUncleanElection());
    if (damaged.damage() instanceof Damage.LostDirectory
        && !next.equals(damaged)
        && Damage.LostDirectory.isOnlyCopy(set, environment.nodeId())) {
      LOG.warn(
          "Partition {} has lost its records and starts again with {}, because"
              + " unclean.leader.election.enable is true",
          handle.partition(),
          handle.tierPointer().manifest() == null ? "an empty log" : "those in the bucket");
    }
    handle.state(next);
    if (next instanceof Repairing) {
      log = null;
      timers.cancel(ReplicaCommand.Retry.class);
      environment.supervisor().reopen(handle);
    }
  }

  private void onFailure(Throwable cause, Function<Condition, LogSummary> remainder) {
    Damaged next = handle.state().onFailure(cause, handle.hasOthers(), remainder);
    String remedy = next.damage().remedy();
    if (!(cause instanceof LogFailedException ofLog)) {
      LOG.error(
          "Replica {} has failed because of a bug in Milena, and will be restarted; other"
              + " partitions are not affected",
          handle.partition(),
          cause);
    } else if (LossAcceptance.isRestart(ofLog)) {
      LOG.info("Replica {} is briefly offline: {}", handle.partition(), cause.getMessage());
    } else if (ofLog.kind() != LogFailedException.Kind.DIRECTORY) { // That is logged only once.
      LOG.error(
          "Replica {} goes offline; other partitions are not affected: {}. {}",
          handle.partition(),
          cause.getMessage(),
          remedy);
    }
    goOffline(next);
    long backoffMs = environment.supervisor().onFailure(handle, cause, remedy);
    environment.supervisor().report(handle);
    // The metadata may list the replica as offline already, so that no new role would arrive.
    retryAfter(next.damage() instanceof Damage.Interrupted ? backoffMs : RETRY_MS);
    handle.onFirstResult(context.getSelf());
  }

  private void goOffline(Damaged next) {
    if (log != null) {
      log.abandon();
    }
    handle.state(next);
    handle.publish(EmptyViews.OFFLINE);
    stopServing(
        Errors.KAFKA_STORAGE_ERROR, "the log of " + handle.partition() + " has just failed");
  }

  private void stopServing(Errors error, String reason) {
    ServingReplica ended = serving;
    serving = null;
    if (ended != null) {
      ended.end(error, reason);
      if (handle.state() instanceof Serving) {
        ended.publish();
      }
      ended.releaseHeap();
    }
    timers.cancelAll();
  }

  private void retryAfter(long delayMs) {
    timers.startSingleTimer(
        ReplicaCommand.Retry.class, new ReplicaCommand.Retry(), Durations.ofMillis(delayMs));
  }

  private boolean isRetryScheduled() {
    return timers.isTimerActive(ReplicaCommand.Retry.class);
  }

  private void onClose(ReplicaCommand.Close close) {
    PartitionLog open = serving == null ? null : log;
    close(Errors.NOT_LEADER_OR_FOLLOWER, handle.partition() + " is being closed");
    if (open == null) {
      close.reject(handle.partition());
      return;
    }
    open.manifest().writeWith(ManifestFile.Writer.DIRECT); // The persistent actor has ended.
    environment
        .io()
        .execute(() -> {
          try {
            open.close();
            close.done().complete(null);
          } catch (RuntimeException failure) {
            close.done().completeExceptionally(failure);
          }
        });
  }

  private void onDelete(ReplicaCommand.Delete delete) {
    if (serving != null || handle.state() instanceof Damaged || isRetryScheduled()) {
      release(delete);
    } else {
      deletion = delete;
    }
  }

  private void release(ReplicaCommand.Delete delete) {
    close(
        Errors.UNKNOWN_TOPIC_OR_PARTITION, "topic " + handle.partition().topic() + " was deleted");
    delete.released().complete(Optional.ofNullable(log));
  }

  /**
   * Stops accepting commands, and stops the actor after rejecting those in flight. Otherwise Akka
   * would drop them, and their senders would wait forever.
   */
  private void close(Errors error, String reason) {
    stopServing(error, reason);
    handle.state(new Closed());
    timers.startSingleTimer(ReplicaCommand.Stop.class, new ReplicaCommand.Stop(), LINGER);
  }

  private void onClosed(ReplicaCommand command) {
    if (command instanceof ReplicaCommand.Append append) {
      append
          .reply()
          .complete(
              new AppendOutcome.Rejected(
                  Errors.NOT_LEADER_OR_FOLLOWER, handle.partition() + " has been closed"));
    } else {
      command.reject(handle.partition());
    }
    isStopped |= command instanceof ReplicaCommand.Stop;
  }

  /**
   * Only the end of the actor system stops an actor that is not closed, as after a failed startup.
   */
  @Override
  public Behavior<Object> receiveSignal(TypedActorContext<Object> ignored, Signal signal) {
    if (!(signal instanceof PostStop)) {
      return Behaviors.unhandled();
    }
    handle.state(new Closed());
    if (serving != null) {
      serving.end(Errors.NOT_LEADER_OR_FOLLOWER, handle.partition() + " is being closed");
    }
    ReplicaCommand unfinished = operations.current();
    if (unfinished != null) {
      onClosed(unfinished);
    }
    waiting().forEach(this::onClosed);
    operations.onSignal(signal);
    return this;
  }
}
