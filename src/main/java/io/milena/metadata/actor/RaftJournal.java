package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.RecoveryFailed;
import akka.persistence.typed.SnapshotAdapter;
import akka.persistence.typed.SnapshotCompleted;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import akka.persistence.typed.javadsl.SignalHandler;
import io.milena.metadata.actor.MetadataQuorum.Command;
import io.milena.metadata.actor.MetadataQuorum.Recovered;
import io.milena.metadata.actor.MetadataQuorum.Written;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Persist;
import java.io.IOException;
import java.util.List;

/**
 * Stores the durable state of a metadata quorum member with Akka Persistence. The events are Raft's
 * {@link Persist} records, and the snapshots are their accumulated state. This actor is a child of
 * {@link MetadataQuorum}, to which it reports the recovered state and each completed write.
 *
 * <p>It is a separate actor because an {@code EventSourcedBehavior} handles no messages while it
 * persists, and the member must keep running. Only one {@link Write} may be in flight. It blocks
 * while {@link RaftStorage} stores the marker, so it needs the blocking dispatcher.
 *
 * <p>Akka stops a persistent actor whose journal fails a write. The outcome of that write is
 * unknown, so the member must restart too.
 */
final class RaftJournal extends EventSourcedBehavior<RaftJournal.Write, Persist, DurableState> {

  /**
   * The persistence ID, which is the same for all members because each node has its own journal.
   */
  static final String PERSISTENCE_ID = "metadata-raft";

  /** The number of events after which a snapshot is stored and older events are deleted. */
  private static final int EVENTS_PER_STORED_SNAPSHOT = 1_000;

  /** One or more records to persist atomically and in order. */
  record Write(List<Persist> persists) {
    Write {
      persists = List.copyOf(persists);
    }
  }

  private final ActorContext<Write> context;
  private final ActorRef<Write> self;
  private final ActorRef<Command> member;
  private final MetadataQuorumSettings settings;

  static Behavior<Write> create(ActorRef<Command> member, MetadataQuorumSettings settings) {
    return Behaviors.setup(context -> new RaftJournal(context, member, settings));
  }

  private RaftJournal(
      ActorContext<Write> context, ActorRef<Command> member, MetadataQuorumSettings settings) {
    super(PersistenceId.ofUniqueId(PERSISTENCE_ID));
    this.context = context;
    this.self = context.getSelf();
    this.member = member;
    this.settings = settings;
  }

  @Override
  public DurableState emptyState() {
    return DurableState.initial(Membership.EMPTY);
  }

  @Override
  public EventHandler<DurableState, Persist> eventHandler() {
    return (state, persist) -> {
      state.replay(persist);
      return state;
    };
  }

  @Override
  public SignalHandler<DurableState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.instance(), this::onRecovered)
        .onSignal(SnapshotCompleted.class, (_, _) -> member.tell(MetadataQuorum.Internal.FLUSHED))
        .onSignal(RecoveryFailed.class, (_, failed) -> onRecoveryFailed(failed.getFailure()))
        .build();
  }

  private void onRecovered(DurableState state) {
    try {
      member.tell(new Recovered(self, settings.storage().startingState(state)));
    } catch (DurableState.MismatchException mismatch) {
      onRecoveryFailed(mismatch);
      throw mismatch;
    }
  }

  private void onRecoveryFailed(Throwable failure) {
    if (failure instanceof DurableState.MismatchException mismatch) {
      settings.storage().onMismatch(mismatch);
    }
  }

  @Override
  public CommandHandler<Write, Persist, DurableState> commandHandler() {
    return (_, write) ->
        Effect()
            .persist(write.persists().stream().filter(Persist::changesJournal).toList())
            .thenRun((DurableState state) -> onStored(write.persists(), state));
  }

  private void onStored(List<Persist> persists, DurableState state) throws IOException {
    if (persists.stream().anyMatch(Persist::changesJournal)) {
      member.tell(MetadataQuorum.Internal.FLUSHED);
    }
    Persist last = persists.getLast();
    settings.storage().mark(lastSequenceNumber(context), last.marker().orElseThrow(), state);
    member.tell(new Written(self, last.sequence()));
  }

  @Override
  public SnapshotAdapter<DurableState> snapshotAdapter() {
    return StoredRaftState.adapter();
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(EVENTS_PER_STORED_SNAPSHOT, 2)
        .withDeleteEventsOnSnapshot();
  }

  @Override
  public String journalPluginId() {
    return settings.journalPluginId();
  }

  @Override
  public String snapshotPluginId() {
    return settings.snapshotPluginId();
  }
}
