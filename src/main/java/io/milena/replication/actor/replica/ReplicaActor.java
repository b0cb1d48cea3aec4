package io.milena.replication.actor.replica;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.Behavior;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.EventAdapter;
import akka.persistence.typed.EventSeq;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.RecoveryFailed;
import akka.persistence.typed.SnapshotSelectionCriteria;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.Recovery;
import akka.persistence.typed.javadsl.SignalHandler;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.StateAccount;
import io.milena.replication.FollowerAppendResult;
import io.milena.replication.IsrListener;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ReplayedManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The persistent actor of a partition replica, and the only writer of its log. Its events are those
 * of the log's manifest, and the manifest file is its journal ({@link ManifestJournal}). Records go
 * straight to the segments, so an ordinary append persists no event.
 *
 * <p>A command begins an operation on the log. Whenever that returns events, the actor persists
 * them, and {@link ReplicaCommand.Resume} then runs the part that relies on them. Recovery is the
 * replay of the manifest, followed by a scan of the segments on another thread. {@link
 * SupervisedReplica} starts this behavior for each recovery, or else for the log's first event.
 *
 * <p>An idle actor runs on the network event loop that sends it a message. It runs there as a disk
 * task, so another thread takes over the loop if a write blocks. It moves to a background thread
 * for maintenance and for other commands that sync files. Flushes and file deletions run outside
 * the actor.
 */
public final class ReplicaActor
    extends EventSourcedBehavior<ReplicaCommand, ManifestEvent, LogManifest> {

  /**
   * The dependencies that the node provides to the actor.
   *
   * @param nodeId the ID of this node
   * @param io closes logs
   * @param pacedIo returns the executor for the background flushes and file deletions of a replica
   *     in its current directory
   * @param flushers returns the executor for the flushes of one replica in fsync mode
   * @param checkpoints stores a changed recovery point or high watermark
   * @param diskSpace is notified when an append fails on a full disk
   * @param producers counts the heap of the producers and segments of all replicas
   * @param inSync returns the listener for a leader's reports about its followers
   * @param persistence returns the behavior that runs a persistent actor, which in a node is that
   *     actor itself
   * @param onDisputed is notified each time that a follower rejects the log of its leader
   */
  public record Environment(
      int nodeId,
      Clock clock,
      Executor io,
      Function<ReplicaHandle, Executor> pacedIo,
      Supplier<Executor> flushers,
      Checkpoints checkpoints,
      DiskSpace diskSpace,
      Supervisor supervisor,
      TaskFailures failures,
      StateAccount producers,
      Function<ReplicaHandle, IsrListener> inSync,
      UnaryOperator<Behavior<ReplicaCommand>> persistence,
      BiConsumer<ReplicaHandle, FollowerAppendResult.Disputed> onDisputed) {}

  /** Writes the recovery points and high watermarks of all replicas on this node. */
  public interface Checkpoints {

    /** Schedules a write. */
    void writeSoon();
  }

  /** Carries out what the lifecycle of a replica requires outside its actor. No method blocks. */
  public interface Supervisor {

    /** Opens or creates the log for the first time, like {@link #reopen}. */
    void open(ReplicaHandle replica);

    /**
     * Opens the log as its state requires, and sends the replica a {@link
     * ReplicaCommand.OpenResult}.
     */
    void reopen(ReplicaHandle replica);

    /** Reports the current state of a replica to the metadata quorum. */
    void report(ReplicaHandle replica);

    /** Shows a failure in Diagnostics, and returns the backoff of a restart in milliseconds. */
    long onFailure(ReplicaHandle replica, Throwable cause, String remedy);

    /** Removes the failure of a replica from Diagnostics. */
    void onServing(ReplicaHandle replica);
  }

  private final OperationRunner operations;
  private final LogManifest initial;

  /** Receives the result of the replay. It is null after that, and if there is no replay. */
  private @Nullable CompletableFuture<ReplayedManifest> replay;

  private ManifestJournal.@Nullable Read read;
  private ManifestFile.@Nullable PendingWrite write;

  /** Creates the actor of a replica that is in the state {@link ReplicaLifecycle.Opening}. */
  public static Behavior<ReplicaCommand> create(ReplicaHandle handle, Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(
            timers -> new SupervisedReplica(context, handle, environment, timers).narrow()));
  }

  /**
   * @param directory the directory of the log, which is the persistence ID
   * @param initial an empty manifest for a replay, and otherwise the state of an open log
   */
  ReplicaActor(
      Path directory,
      LogManifest initial,
      @Nullable CompletableFuture<ReplayedManifest> replay,
      OperationRunner operations) {
    super(PersistenceId.ofUniqueId(directory.toString()));
    this.initial = initial;
    this.replay = replay;
    this.operations = operations;
  }

  @Override
  public LogManifest emptyState() {
    return initial;
  }

  @Override
  public CommandHandler<ReplicaCommand, ManifestEvent, LogManifest> commandHandler() {
    return (_, command) -> onCommand(command);
  }

  private Effect<ManifestEvent, LogManifest> onCommand(ReplicaCommand command) {
    if (!(operations.advance(command) instanceof LogStep.Persist<Void> step)) {
      return Effect().none();
    }
    write = step.file().prepare(step.write());
    return Effect()
        .persist(step.write().events())
        .thenRun(() -> {
          write = null;
          operations.onPersisted();
        });
  }

  @Override
  public EventHandler<LogManifest, ManifestEvent> eventHandler() {
    return (manifest, event) -> {
      manifest.apply(event);
      return manifest;
    };
  }

  @Override
  public SignalHandler<LogManifest> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.class, (manifest, _) -> onRecovered(manifest))
        .onSignal(
            RecoveryFailed.class,
            (_, failed) -> requireNonNull(replay).completeExceptionally(failed.getFailure()))
        .build();
  }

  private void onRecovered(LogManifest manifest) {
    CompletableFuture<ReplayedManifest> reply = replay;
    ManifestJournal.Read result = read;
    replay = null;
    read = null;
    operations.onRecovered();
    if (reply == null || result == null) {
      return;
    }
    IOException failure = result.failure();
    ManifestFile.Entries entries = result.entries();
    if (failure != null) {
      reply.completeExceptionally(failure);
    } else {
      ManifestFile.Content stored =
          entries == null ? null : isOwn(entries) ? entries.appliedTo(manifest) : entries.apply();
      reply.complete(new ReplayedManifest(manifest, stored, operations.recoveryWriter()));
    }
  }

  /** The directory may belong to another partition, whose events must not be applied. */
  private boolean isOwn(ManifestFile.Entries entries) {
    return initial.isOf(entries.topicId(), entries.partition());
  }

  @Override
  public EventAdapter<ManifestEvent, ManifestJournal.Payload> eventAdapter() {
    return new EventAdapter<>() {
      @Override
      public ManifestJournal.Payload toJournal(ManifestEvent event) {
        return new ManifestJournal.Write(requireNonNull(write), event);
      }

      @Override
      public String manifest(ManifestEvent event) {
        return "";
      }

      @Override
      public EventSeq<ManifestEvent> fromJournal(ManifestJournal.Payload payload, String type) {
        read = (ManifestJournal.Read) payload;
        ManifestFile.Entries entries = read.entries();
        return entries != null && isOwn(entries)
            ? EventSeq.create(entries.events())
            : EventSeq.empty();
      }
    };
  }

  @Override
  public Recovery recovery() {
    return replay == null
        ? Recovery.disabled()
        : Recovery.withSnapshotSelectionCriteria(SnapshotSelectionCriteria.none());
  }

  @Override
  public String journalPluginId() {
    return ManifestJournal.PLUGIN;
  }

  /** The journal shortens its own file, so there are no snapshots. */
  @Override
  public String snapshotPluginId() {
    return "akka.persistence.no-snapshot-store";
  }

  /** Akka would publish each event to its event stream, and its Java API cannot disable that. */
  @Override
  @SuppressWarnings("unchecked")
  public Behavior<ReplicaCommand> apply(TypedActorContext<ReplicaCommand> context) {
    var behavior =
        (akka.persistence.typed.scaladsl.EventSourcedBehavior<?, ?, ?>) super.apply(context);
    return (Behavior<ReplicaCommand>) behavior.withEventPublishing(false);
  }
}
