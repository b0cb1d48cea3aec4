package io.milena.replication.actor.replica;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.Behavior;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.persistence.typed.EventRejectedException;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ReplayedManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs one operation at a time through a {@link ReplicaActor}, and restarts that behavior when
 * Akka's state is no longer that of the log.
 *
 * <p>Akka applies an event before it is stored, and ends the behavior if the write fails. A full
 * disk must not interrupt reads, though. The manifest therefore returns to its earlier state, a new
 * behavior starts from that without a replay, and the operation continues with the failure. A
 * rebuilt manifest and a move to another disk replace the state in the same way.
 *
 * <p>A log that was opened without a replay has no behavior until it has events, because starting
 * one costs more than opening an idle log.
 */
final class OperationRunner {

  static final ReplicaCommand RESUME = new ReplicaCommand.Resume();

  private final TypedActorContext<Object> context;
  private final ReplicaHandle handle;
  private final UnaryOperator<Behavior<ReplicaCommand>> persistence;

  /** The current behavior of the persistent actor, or null if there is none. */
  private @Nullable Behavior<Object> behavior;

  /** The state of that behavior. */
  private @Nullable LogManifest state;

  private boolean awaitsJournal;

  /** The command whose operation is in progress, or null. */
  private @Nullable ReplicaCommand command;

  /** The replica that executes that command, or null if the command is part of a recovery. */
  private @Nullable ServingReplica replica;

  /** The events for which that operation waits, with the rest of it. */
  private LogStep.@Nullable Persist<Void> step;

  /** Whether those events wait for the behavior, which has not seen their command. */
  private boolean isStepUnsent;

  /** The reason why the journal has rejected the events of the step, or null. */
  private @Nullable IOException rejection;

  @SuppressWarnings("unchecked") // The journal's messages are no commands.
  OperationRunner(
      TypedActorContext<ReplicaCommand> context,
      ReplicaHandle handle,
      UnaryOperator<Behavior<ReplicaCommand>> persistence) {
    this.context = (TypedActorContext<Object>) (TypedActorContext<?>) context;
    this.handle = handle;
    this.persistence = persistence;
  }

  /** Returns the command whose operation is in progress, or null if there is none. */
  @Nullable ReplicaCommand current() {
    return command;
  }

  /** Returns whether the actor neither replays nor persists events, and has no operation. */
  boolean isIdle() {
    return !awaitsJournal && command == null;
  }

  /** Replays the manifest of a log. The actor must be idle. */
  void replay(Path directory, CompletableFuture<ReplayedManifest> reply) {
    start(directory, new LogManifest(handle.topicId(), handle.partition().partition()), reply);
  }

  /**
   * Returns whether the actor can continue with a manifest now. Otherwise a message of the journal
   * will follow.
   */
  boolean isReadyFor(ManifestFile file) {
    if (!awaitsJournal && !hasStateOf(file)) {
      start(file.directory(), file.state(), null);
    }
    return !awaitsJournal;
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean hasStateOf(ManifestFile file) {
    return behavior != null && state == file.state();
  }

  /** Returns whether an operation waits only for {@link #RESUME}. */
  boolean canResume() {
    return step != null && isReadyFor(step.file());
  }

  @SuppressWarnings("unchecked")
  private void start(
      Path directory, LogManifest initial, @Nullable CompletableFuture<ReplayedManifest> replay) {
    state = initial;
    awaitsJournal = true;
    Behavior<?> actor = persistence.apply(new ReplicaActor(directory, initial, replay, this));
    behavior = Behavior.start((Behavior<Object>) actor, context);
  }

  /**
   * Begins the operation of a command. The actor must be idle.
   *
   * <p>The commands on the data path enter Akka's handler only once they have events, which few of
   * them do. Akka rebuilds its behavior and its logging context for each command, which would add
   * up to a tenth to the CPU time of producing.
   */
  void begin(ReplicaCommand.Operation next, ServingReplica serving, ManifestFile file) {
    replica = serving;
    if (!next.isOnDataPath() && hasStateOf(file)) {
      deliver(next);
    } else if (advance(next) instanceof LogStep.Persist) {
      awaitsJournal = false;
      isStepUnsent = true;
    }
  }

  /**
   * Passes a command or a message of the journal to the persistent actor. Akka would stash a
   * command while it waits for the journal, so the actor must be ready for it.
   */
  void deliver(Object message) {
    Behavior<Object> current = behavior;
    if (current == null) {
      return;
    }
    try {
      Behavior<Object> next = Behavior.interpretMessage(current, context, message);
      behavior = Behavior.canonicalize(next, current, context);
      if (!Behavior.isAlive(behavior)) { // An event has failed during the replay.
        behavior = null;
        awaitsJournal = false;
      }
    } catch (EventRejectedException rejected) {
      rejection = rejected.getCause() instanceof IOException io ? io : new IOException(rejected);
      behavior = null;
      awaitsJournal = false;
    }
  }

  void onSignal(Signal signal) {
    if (behavior != null) {
      var _ = Behavior.interpretSignal(behavior, context, signal);
    }
  }

  // ---- called by the persistent actor

  /** Begins or resumes an operation, and runs it until it ends or has events. */
  LogStep<Void> advance(ReplicaCommand next) {
    if (isStepUnsent) { // The operation has begun outside the handler.
      isStepUnsent = false;
      awaitsJournal = true;
      return requireNonNull(step);
    }
    LogStep.Persist<Void> resumed = step;
    IOException failure = rejection;
    step = null;
    rejection = null;
    if (resumed == null) {
      command = next;
      handle.markCommand(true);
    }
    LogStep<Void> result = null;
    try {
      result = resumed == null ? firstStep(next) : resumed.next().resume(failure);
      return result;
    } finally {
      if (result instanceof LogStep.Persist<Void> persist) {
        step = persist;
        awaitsJournal = true;
      } else {
        endOperation(result != null);
      }
    }
  }

  private LogStep<Void> firstStep(ReplicaCommand next) {
    if (next instanceof ReplicaCommand.PersistRecovery(var file, var write, var done)) {
      return LogStep.catching(
          IOException.class,
          () -> file.persist(write).thenRun(() -> done.complete(null)),
          failure -> LogStep.done().thenRun(() -> done.completeExceptionally(failure)));
    }
    return requireNonNull(replica).begin((ReplicaCommand.Operation) next);
  }

  private void endOperation(boolean isComplete) {
    ServingReplica serving = replica;
    replica = null;
    command = null;
    try {
      if (serving != null) {
        serving.endOperation(isComplete);
      }
    } finally {
      handle.markCommand(false);
    }
  }

  void onPersisted() {
    awaitsJournal = false;
  }

  void onRecovered() {
    awaitsJournal = false;
  }

  ManifestFile.Writer recoveryWriter() {
    return handle.recoveryWriter();
  }
}
