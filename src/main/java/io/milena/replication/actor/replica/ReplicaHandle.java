package io.milena.replication.actor.replica;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorRef;
import io.milena.common.Clock;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.FollowerPosition;
import io.milena.replication.LeaderResponse;
import io.milena.replication.MirrorAppend;
import io.milena.replication.RemoteLogs;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.ServedLoad;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogCommand;
import io.milena.storage.LogDirectory;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchValidator;
import io.milena.storage.batch.Prevalidation;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The handle through which the rest of the node uses a replica. It exists as soon as the metadata
 * image assigns the replica, while the log is still being opened. Commands that arrive before the
 * first attempt to open it has ended are queued in order, up to a limit ({@link ReplicaMailbox}).
 * Further appends are rejected with a retriable error.
 *
 * <p>Only the replica's actor changes the state that this class publishes. The facts that other
 * components own are read through {@link Assignment} and {@link Services}.
 */
public final class ReplicaHandle implements Replica, LogCommand.Owner {

  private final TopicPartition partition;
  private final Uuid topicId;
  private final Assignment assignment;
  private final Services services;
  private final ReplicaMailbox mailbox = new ReplicaMailbox();
  private final PublishedReplica published = new PublishedReplica();
  private final RunningOperations running = new RunningOperations();
  private final ServedLoad served = new ServedLoad();
  private final CompletableFuture<Void> opened = new CompletableFuture<>();

  private volatile ReplicaLifecycle state = new ReplicaLifecycle.Opening();

  private volatile boolean diskFull;

  /** Whether {@link #diskFull} ends with the lack of space. Other shortages end with an append. */
  private volatile boolean isReserveFull;

  private volatile long leaderHighWatermark;

  private volatile @Nullable ReplicaCommand assigned;

  /** See {@link #requireCommitUpTo}. It is kept here, because it must outlast a reopening. */
  private volatile int lastDrainedEpoch = -1;

  /** The location of a replica, and its facts in the metadata. Any thread may read it. */
  public interface Assignment {
    /** Returns the ID of the partition's current replica set. */
    int replicaSetId();

    /** Returns the latest configuration. */
    ReplicaConfig config();

    /** Returns whether other nodes have replicas of the partition. */
    boolean hasOthers();

    /** Returns the leader epoch that the partition has in the metadata. */
    int leaderEpoch();

    /** Returns the current or last known directory of the log, or null if it is not known yet. */
    @Nullable LogDirectory directory();

    /** Returns the offsets that were checkpointed at startup, which apply until the log is open. */
    Checkpoint.Entry offsetsAtStart();
  }

  /** The findings of the node's disk monitor. Any thread may read them. */
  public interface Stalls {
    /** Returns the operations that were pending a session timeout ago, or null if none was. */
    @Nullable Pending pendingEarlier(ReplicaHandle replica);

    /** See {@link Replica#isSuspended}. */
    boolean isSuspended(ReplicaHandle replica);
  }

  /** Repairs the corruption that readers of a replica find. */
  public interface Repairs {
    /** See {@link Replica#repair}. */
    CompletionStage<RepairOutcome> repair(ReplicaHandle replica, long offset);

    /** See {@link Replica#onCorruptRead}. */
    boolean onCorruptRead(ReplicaHandle replica, long offset);

    /** See {@link Replica#hasUnrepairedCorruption}. */
    boolean hasUnrepaired(ReplicaHandle replica, long fromOffset);

    /** See {@link ReplicaHandle#onLoss}. */
    void onLoss(ReplicaHandle replica, String description);
  }

  /** The parts of the node that all of its handles share. */
  public record Services(Clock clock, Repairs repairs, ReplicaTier tier, Stalls stalls) {}

  /** Creates a handle for a replica whose log is not open yet. */
  public ReplicaHandle(
      TopicPartition partition, Uuid topicId, Assignment assignment, Services services) {
    this.partition = partition;
    this.topicId = topicId;
    this.assignment = assignment;
    this.services = services;
  }

  public Assignment assignment() {
    return assignment;
  }

  @Override
  public ServedLoad served() {
    return served;
  }

  @Override
  public TopicPartition partition() {
    return partition;
  }

  @Override
  public Uuid topicId() {
    return topicId;
  }

  /** Returns the state that the actor has published. */
  public ReplicaLifecycle state() {
    return state;
  }

  /** Called only by the actor. */
  void state(ReplicaLifecycle next) {
    state = next;
  }

  /** Returns whether the log is open and in service. */
  public boolean isServing() {
    return state instanceof ReplicaLifecycle.Serving;
  }

  /**
   * Describes the log for an election.
   *
   * @return null if the replica cannot take part
   * @throws IOException if its log may still change, or is being opened
   */
  public @Nullable LogSummary summarize(int electionEpoch) throws IOException {
    ReplicaLifecycle now = state;
    ReplicaView current = view();
    if (now.damage() instanceof Damage.LostRecords lost) {
      if (!(now instanceof ReplicaLifecycle.Repairing repair
          && repair.source() == RepairSource.LEADER)) {
        return lost.summary();
      }
    } else if (current.role() == ReplicaRole.OFFLINE && now.equals(state)) {
      return null;
    } else if (current.role() == ReplicaRole.IDLE && current.leaderEpoch() >= electionEpoch) {
      return LogSummary.of(
          current.log(),
          LogSummary.Position.of(current.log(), current.highWatermark()),
          hasUnrepairedCorruption() ? LogSummary.Condition.CORRUPT : LogSummary.Condition.VALID);
    }
    throw new IOException("the replica of " + partition + " is not idle yet");
  }

  /** Returns the key of this replica in the checkpoint. */
  public Checkpoint.Key key() {
    return new Checkpoint.Key(topicId, partition.partition());
  }

  /** Returns the offsets to checkpoint. This method is thread-safe. */
  public Checkpoint.Entry offsets() {
    return published.offsets(assignment);
  }

  /** Returns whether the log has ever been open, even if it has failed since. */
  public boolean hasHadLog() {
    return published.hasHadLog();
  }

  /** See {@link Assignment#config}. */
  public ReplicaConfig config() {
    return assignment.config();
  }

  /** Sends the replica its role, unless it has that role already. Calls must not be concurrent. */
  public void assign(ReplicaCommand.Role role) {
    // A damaged replica also waits for changes of its configuration.
    if (!role.equals(assigned) || state.damage() != null) {
      assigned = role;
      tell(role);
    }
  }

  /** See {@link Assignment#hasOthers}. */
  public boolean hasOthers() {
    return assignment.hasOthers();
  }

  /** Returns {@link OpenState#maxUnrecordedEpoch}. */
  public int maxUnrecordedEpoch() {
    return hasOthers() ? -1 : assignment.leaderEpoch();
  }

  /** Returns the committed state of the partition in the bucket. */
  public TierPointer tierPointer() {
    return services.tier().pointerOf(this);
  }

  @Override
  public long firstOffsetLostInBucket() {
    TierPointer pointer = tierPointer();
    LogView log = view().log();
    OffsetSet lost = pointer.damaged().within(log.logStartOffset(), log.logEndOffset());
    return pointer.tiered() && lost.hasAny() ? lost.spans().getFirst().start() : Long.MAX_VALUE;
  }

  /** Returns the node's bucket, or null if it has none. */
  public @Nullable RemoteLogs remote() {
    return services.tier().remote();
  }

  @Override
  public ReplicaView clientView() {
    return services.tier().extend(this, view());
  }

  @Override
  public void wakeReaders() {
    tell(new ReplicaCommand.WakeReaders());
  }

  @Override
  public void followTierStart() {
    tell(new ReplicaCommand.FollowTierStart());
  }

  /** See {@link Assignment#replicaSetId}. */
  public int replicaSetId() {
    return assignment.replicaSetId();
  }

  /** See {@link Assignment#directory}. */
  public @Nullable LogDirectory directory() {
    return assignment.directory();
  }

  @Override
  public ReplicaView view() {
    return published.view();
  }

  @Override
  public CompletionStage<Void> opened() {
    return opened;
  }

  @Override
  public @Nullable Prevalidation prevalidate(MemoryRecords records) {
    return view().role() == ReplicaRole.LEADER
        ? new BatchValidator(config().log()).prevalidate(records, services.clock().wallClockMs())
        : null;
  }

  @Override
  public CompletionStage<AppendOutcome> append(
      MemoryRecords records,
      int expectedLeaderEpoch,
      AppendOrigin origin,
      short acks,
      int timeoutMs) {
    return append(records, expectedLeaderEpoch, origin, acks, timeoutMs, () -> {});
  }

  @Override
  public CompletionStage<AppendOutcome> append(
      MemoryRecords records,
      int expectedLeaderEpoch,
      AppendOrigin origin,
      short acks,
      int timeoutMs,
      Runnable onWritten) {
    CompletableFuture<AppendOutcome> reply = new CompletableFuture<>();
    ReplicaCommand command =
        new ReplicaCommand.Append(
            records, expectedLeaderEpoch, origin, acks, timeoutMs, onWritten, reply);
    if (!tell(command)) {
      if (view().role() == ReplicaRole.OFFLINE) {
        command.reject(partition);
      } else {
        reply.complete(
            new AppendOutcome.Rejected(
                Errors.NOT_LEADER_OR_FOLLOWER,
                partition + " cannot accept appends at the moment: retry"));
      }
    }
    return reply;
  }

  @Override
  public CompletionStage<Long> deleteRecords(long offset) {
    return remote() == null
        ? deleteLocalRecords(offset)
        : services.tier().deleteRecords(this, offset, this::deleteLocalRecords);
  }

  private CompletionStage<Long> deleteLocalRecords(long offset) {
    CompletableFuture<Long> reply = new CompletableFuture<>();
    ReplicaCommand command = new ReplicaCommand.DeleteRecords(offset, reply);
    if (!tell(command)) {
      if (view().role() == ReplicaRole.OFFLINE) {
        command.reject(partition);
      } else {
        reply.completeExceptionally(
            new NotLeaderOrFollowerException(partition + " is being opened or closed: retry"));
      }
    }
    return reply;
  }

  @Override
  public CompletionStage<Void> appendMirrored(MirrorAppend append) {
    return services
        .tier()
        .followSourceStart(this, append)
        .thenCompose(
            _ -> send(new ReplicaCommand.AppendMirrored(append, new CompletableFuture<>())));
  }

  @Override
  public void onFollowerPosition(FollowerPosition position) {
    // Queue the position if necessary: a view is visible before attach() returns, and the follower
    // of an idle partition reports only once.
    tell(new ReplicaCommand.FollowerFetched(position));
  }

  @Override
  public CompletionStage<Void> onLeaderResponse(LeaderResponse response) {
    leaderHighWatermark = response.highWatermark();
    return send(new ReplicaCommand.LeaderResponded(response, new CompletableFuture<>()));
  }

  @Override
  public CompletionStage<RepairOutcome> repair(long offset) {
    return services.repairs().repair(this, offset);
  }

  @Override
  public boolean onCorruptRead(long offset) {
    return services.repairs().onCorruptRead(this, offset);
  }

  /** Reports corrupt or missing records to the metrics and to Diagnostics, without a repair. */
  public void onLoss(String description) {
    services.repairs().onLoss(this, description);
  }

  @Override
  public boolean hasUnrepairedCorruption(long fromOffset) {
    return services.repairs().hasUnrepaired(this, fromOffset);
  }

  @Override
  public CompletionStage<List<Integer>> waitsFor() {
    return send(new ReplicaCommand.GetWaitsFor(new CompletableFuture<>()));
  }

  @Override
  public CompletionStage<List<ActiveProducer>> producers() {
    return send(new ReplicaCommand.GetProducers(new CompletableFuture<>()));
  }

  @Override
  public CompletionStage<Long> expectTransaction(long producerId, short epoch) {
    return send(new ReplicaCommand.ExpectTransaction(producerId, epoch, new CompletableFuture<>()));
  }

  @Override
  public long followerLag() {
    ReplicaView current = view();
    return current.role() == ReplicaRole.FOLLOWER
        ? Math.max(0, leaderHighWatermark - current.log().logEndOffset())
        : 0;
  }

  @Override
  public @Nullable String stalledDirectory() {
    LogDirectory current = directory();
    if (current != null && current.progress().isStalled()) {
      return current.path().toString();
    }
    return current != null && isHung()
        ? current.path().resolve(partition.toString()).toString()
        : null;
  }

  /**
   * Returns whether the replica waits for a {@linkplain #stalledDirectory stalled disk} at this
   * moment, even if the monitor has yet to notice its recovery.
   */
  public boolean isBlocked() {
    LogDirectory current = directory();
    return isHung() || (current != null && current.progress().isBlocked());
  }

  /**
   * Makes this replica treat all appends as {@code acks=all} up to and including a leader epoch,
   * because its successor can be elected without another drain.
   */
  public synchronized void requireCommitUpTo(int leaderEpoch) {
    lastDrainedEpoch = Math.max(lastDrainedEpoch, leaderEpoch);
  }

  boolean requiresCommit(int leaderEpoch) {
    return leaderEpoch <= lastDrainedEpoch;
  }

  /** Returns whether an operation on the files has been running for a session timeout or more. */
  public boolean isHung() {
    Pending earlier = services.stalls().pendingEarlier(this);
    Pending now = earlier == null ? null : pending();
    return earlier != null && now != null && now.continues(earlier);
  }

  /** See {@link RunningOperations#markCommand}. */
  void markCommand(boolean isRunning) {
    running.markCommand(isRunning);
  }

  /** See {@link RunningOperations#markFlush}. */
  void markFlush(boolean isRunning) {
    running.markFlush(isRunning);
  }

  @Override
  public int beginRead() {
    return running.beginRead();
  }

  @Override
  public void endRead(int token) {
    running.endRead(token);
  }

  /**
   * The operations of a replica that are in progress.
   *
   * @param command identifies the running command, or is 0
   * @param flush identifies the running flush, or is 0
   * @param read identifies a running read, or is 0
   */
  public record Pending(int command, int flush, int read) {

    /** Returns whether an operation is still the one that an earlier call has found. */
    public boolean continues(Pending earlier) {
      return (command != 0 && command == earlier.command)
          || (flush != 0 && flush == earlier.flush)
          || (read != 0 && read == earlier.read);
    }
  }

  /** Returns the operations in progress, or null if there are none. */
  public @Nullable Pending pending() {
    return running.pending();
  }

  @Override
  public boolean isStuck() {
    return stalledDirectory() != null && !(assigned instanceof ReplicaCommand.Lead);
  }

  @Override
  public boolean isSuspended() {
    return services.stalls().isSuspended(this);
  }

  @Override
  public boolean isDiskFull() {
    return diskFull && (!isReserveFull || lacksSpace());
  }

  @Override
  public boolean lacksSpace() {
    LogDirectory current = directory();
    return current != null && current.reserve().isRejecting();
  }

  /** Called only by the actor. */
  void diskFull(boolean now) {
    isReserveFull = now && lacksSpace();
    diskFull = now;
  }

  @Override
  public void addListener(Runnable listener) {
    published.addListener(listener);
  }

  @Override
  public void removeListener(Runnable listener) {
    published.removeListener(listener);
  }

  /**
   * Sends a command to the actor, or queues it while the log is first opened. Returns false if the
   * queue is full or the replica is closed.
   */
  public boolean tell(ReplicaCommand command) {
    if (state instanceof ReplicaLifecycle.Closed) {
      return false;
    }
    return mailbox.tell(command);
  }

  private void tellOrReject(ReplicaCommand command) {
    if (!tell(command)) {
      command.reject(partition);
    }
  }

  private <R> CompletionStage<R> send(ReplicaCommand.Ask<R> command) {
    tellOrReject(command);
    return command.reply();
  }

  @Override
  public <R> R execute(LogCommand<R> command) throws IOException, InterruptedException {
    return ask(new ReplicaCommand.Execute<>(command, new CompletableFuture<>()));
  }

  /**
   * Sends a request to the actor and waits for the reply. An actor replies even while it is
   * stopping.
   *
   * @throws LogCommand.UnavailableException if the replica is closed or offline, possibly because
   *     of this request
   * @throws IOException if the request has failed, and the replica stays in service
   */
  public <R> R ask(ReplicaCommand.Request<R> request) throws IOException, InterruptedException {
    return await(request, request.reply());
  }

  /**
   * Has the actor replay the manifest in the directory of its log. The result fails with an {@link
   * IOException} if the file cannot be read.
   */
  public CompletionStage<ReplayedManifest> replay(Path logDirectory) {
    ReplicaCommand.Replay replay =
        new ReplicaCommand.Replay(logDirectory, new CompletableFuture<>());
    tellOrReject(replay);
    return replay.reply();
  }

  /** Returns the writer with which the thread that opens the log has the actor persist events. */
  public ManifestFile.Writer recoveryWriter() {
    return this::persistRecovery;
  }

  private void persistRecovery(ManifestFile file, ManifestWrite write) throws IOException {
    CompletableFuture<Void> done = new CompletableFuture<>();
    try {
      await(new ReplicaCommand.PersistRecovery(file, write, done), done);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the node is stopping");
    }
  }

  private <R> R await(ReplicaCommand command, CompletableFuture<R> reply)
      throws IOException, InterruptedException {
    tellOrReject(command);
    try {
      return services.clock().await(reply);
    } catch (ExecutionException failure) {
      throw failure.getCause() instanceof IOException io
          ? io
          : new LogCommand.UnavailableException(requireNonNull(failure.getCause()));
    }
  }

  /** See {@link PublishedReplica#onLogOpened}. */
  void onLogOpened(PartitionLog log, long highWatermark) {
    published.onLogOpened(log, highWatermark);
  }

  ReplicaMailbox mailbox() {
    return mailbox;
  }

  /** Attaches the actor and completes {@link #opened}, once the actor has published its state. */
  void onFirstResult(ActorRef<ReplicaCommand> self) {
    mailbox.attach(self);
    opened.complete(null);
  }

  /** Publishes a view and notifies the listeners. Only the replica's actor calls this. */
  void publish(ReplicaView next) {
    published.publish(next, assignment);
  }
}
