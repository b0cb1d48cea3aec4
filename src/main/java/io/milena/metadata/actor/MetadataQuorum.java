package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PreRestart;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.StashBuffer;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.Clock;
import io.milena.common.ClusterMessage;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.journal.JournalFailed;
import io.milena.metadata.placement.Handover;
import io.milena.metadata.placement.HandoverGate;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.LostEntriesException;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftStatus;
import io.milena.metadata.raft.core.RaftCore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * This node's member of the metadata quorum. It runs {@link RaftCore}, decides commands while it is
 * the leader, and publishes committed changes through {@link MetadataPublisher}. Each node has one.
 *
 * <p>{@link RaftJournal} stores Raft's durable state. Most outgoing messages wait for it (see
 * {@link RaftWriteQueue}), but images do not, because committed entries are already stored by a
 * majority. A node with a slow disk therefore learns of leader changes as early as the others.
 * While a write is in flight, the leader queues commands and then decides them as one batch with
 * one write.
 *
 * <p>While there is no leader, commands wait in a {@link CommandQueue} for at most {@code
 * submitTimeout}, and then fail as {@link Unavailable}. A single-member quorum elects itself
 * immediately and runs no tick timer.
 */
public final class MetadataQuorum extends AbstractBehavior<MetadataQuorum.Command> {

  /**
   * The maximum number of messages, other than local metadata commands, that are stashed during
   * journal recovery. Further messages are dropped.
   */
  private static final int EARLY_MAX = 1_024;

  private static final Duration RESTART_BACKOFF_MIN = Duration.ofMillis(200);
  private static final Duration RESTART_BACKOFF_MAX = Duration.ofSeconds(5);

  /** The delay before a restart after a journal failure, such as a full disk. */
  private static final Duration JOURNAL_BACKOFF = Duration.ofSeconds(1);

  private static final String RESTARTS =
      "This node's metadata quorum member is restarting; the outcome of the command is unknown";

  /** A message to the quorum member. */
  public sealed interface Command {}

  /** A message between members on different nodes. */
  public sealed interface Remote extends Command, ClusterMessage {}

  /** Submits a command from this node. */
  public record Submit(MetadataCommand<?> command, ActorRef<Outcome> replyTo) implements Command {}

  /** Delivers a Raft message from another member. */
  public record Receive(int from, long historyId, Message message) implements Remote {
    /** Creates a message of a member without a history ID. */
    public Receive(int from, Message message) {
      this(new Input.Receive(from, message));
    }

    Receive(Input.Receive input) {
      this(input.from(), input.historyId(), input.message());
    }

    Input.Receive toInput() {
      return new Input.Receive(from, historyId, message);
    }
  }

  /**
   * Submits a command from another node.
   *
   * @param from the originating member, which receives {@link ForwardResponse}
   * @param requestId the ID to return in the response
   * @param hops how many more times the command may be forwarded toward the leader
   * @param origin the state of the originating member; null until the command is sent
   * @param boundEpoch the only epoch in which the command may be decided, because the originating
   *     member retries it after that epoch unless it was applied; or {@link Forwarding#UNBOUND}
   */
  public record Forward(
      ActorRef<Command> from,
      long requestId,
      MetadataCommand<?> command,
      int hops,
      @Nullable Origin origin,
      int boundEpoch)
      implements Remote {
    public Forward(ActorRef<Command> from, long requestId, MetadataCommand<?> command, int hops) {
      this(from, requestId, command, hops, null, Forwarding.UNBOUND);
    }
  }

  /** The state of a member that forwards a command; see {@link RaftCore#mayServe}. */
  public record Origin(long historyId, LogPosition committed) {}

  /**
   * The response to a {@link Forward}.
   *
   * @param imageIndex the index of an image that reflects the outcome
   * @param isTentative whether the outcome holds only if the command's entry is committed
   */
  public record ForwardResponse(
      long requestId, Outcome outcome, long imageIndex, boolean isTentative) implements Remote {
    public ForwardResponse(long requestId, Outcome outcome, long imageIndex) {
      this(requestId, outcome, imageIndex, false);
    }
  }

  /** Reports that the process registered with this node epoch is known to have exited. */
  public record PeerExited(int nodeId, long nodeEpoch) implements Command {}

  /** Reports that the process registered with this node epoch has refused the first connection. */
  public record PeerRefused(int nodeId, long nodeEpoch) implements Command {}

  /**
   * Changes the membership if this node is the leader. There is no reply, so a rejection is visible
   * only in the status.
   */
  public record ChangeMembership(MembershipChange change) implements Command {}

  /** Transfers leadership to another voter if this node is the leader. */
  public record TransferLeadership(int toNodeId) implements Command {}

  /** Requests this member's view of the quorum. */
  public record GetStatus(ActorRef<RaftStatus> replyTo) implements Command {}

  /**
   * Requests the metadata in this member's log. The reply is empty unless the member has diverged.
   */
  public record GetDivergedImage(ActorRef<Optional<MetadataImage>> replyTo) implements Command {}

  /**
   * Requests the leader's view of the quorum.
   *
   * @param hops how many more times the request may be forwarded
   */
  public record GetLeaderStatus(ActorRef<LeaderStatus> replyTo, int hops) implements Remote {}

  /**
   * The leader's view of the quorum, or that of a member that knows no leader.
   *
   * @param silentMs the milliseconds since each node last made progress; nodes that the member has
   *     never tracked are omitted
   * @param lagMs the milliseconds since each node last had all of the leader's entries; nodes that
   *     have not caught up in this epoch are omitted
   */
  public record LeaderStatus(
      RaftStatus status, Map<Integer, Long> silentMs, Map<Integer, Long> lagMs)
      implements ClusterMessage {
    public LeaderStatus {
      silentMs = Map.copyOf(silentMs);
      lagMs = Map.copyOf(lagMs);
    }
  }

  /**
   * The state recovered from the journal.
   *
   * @param journal the sender; a restarted member may still receive messages from its previous
   *     journal actor
   */
  record Recovered(ActorRef<RaftJournal.Write> journal, DurableState state) implements Command {}

  /**
   * Reports that all state up to a {@link io.milena.metadata.raft.Persist} is durable.
   *
   * @param journal the sender
   */
  record Written(ActorRef<RaftJournal.Write> journal, long sequence) implements Command {}

  /**
   * Reports the result of the drains for which a command has waited.
   *
   * @param image the image when the drains started
   */
  record Drained(
      Request request, MetadataImage image, List<Handover> requested, Set<Handover> succeeded)
      implements Command {}

  enum Internal implements Command {
    /** Decides the queued commands. One message covers all commands ahead of it in the mailbox. */
    DECIDE,
    /** Reports that the journal has completed a flush, but not yet the write. */
    FLUSHED,
    TICK,
    RETRY_HANDOVERS,
    /** Fails the commands that have waited too long for a leader. */
    EXPIRE
  }

  /**
   * A local or forwarded command, with its originator.
   *
   * @param hops how many more times the command may be forwarded
   * @param handovers the state of the leader changes that the command causes
   */
  record Request(
      MetadataCommand<?> command, ReplyTarget replyTarget, int hops, HandoverGate handovers) {

    Request(MetadataCommand<?> command, ReplyTarget replyTarget, int hops) {
      this(command, replyTarget, hops, HandoverGate.closed());
    }
  }

  /** The outcome of a command. */
  public sealed interface Outcome {}

  /** The command was decided, and its records are committed and applied on this node. */
  public record Decided(MetadataReply reply) implements Outcome {}

  /** No leader was available, or the leader lost its leadership while it handled the command. */
  public record Unavailable(String reason) implements Outcome {}

  /** The command, its records or its reply exceed a size limit, and nothing was changed. */
  public record TooLarge(String reason) implements Outcome {}

  /** Signals that the journal actor has stopped, which forces the member to restart. */
  private static final class JournalEnded extends RuntimeException {
    private static final long serialVersionUID = 1;

    JournalEnded() {
      super("The metadata journal has stopped accepting writes");
    }
  }

  private final TimerScheduler<Command> timers;
  private final StashBuffer<Command> early;
  private final MetadataQuorumSettings settings;
  private final long seed;
  private final GuardedPeers peers;
  private final Clock clock = Clock.system();
  private final MetadataLeadership leadership;
  private final Proposals proposals;
  private final MetadataApplication application;
  private final MetadataMaintenance maintenance;
  private final LeaderContact contact;
  private final CommandQueue commands;
  private final Handovers handovers;
  private final RaftTicker ticker;
  private final ActorRef<RaftJournal.Write> journal;
  private final RaftWriteQueue writeQueue;

  /** The Raft state machine; null until journal recovery has completed. */
  private @Nullable RaftCore core;

  private final ArrayDeque<Effects> outstanding = new ArrayDeque<>();
  private boolean decideIsSent;

  /** The latest epoch in which this member has run the maintenance of a leader. */
  private int maintainedEpoch = -1;

  /**
   * Creates the member. It restarts from its journal after any failure, whether a journal error or
   * an invariant violation. If committed metadata is missing or unreadable, it stops and publishes
   * {@link JournalFailed} instead.
   *
   * @param publisher receives every image that this node applies
   */
  public static Behavior<Command> create(
      MetadataQuorumSettings settings,
      MetadataPublisher publisher,
      LeaderContact contact,
      Peers peers) {
    // Each restart draws a new seed, so that its request IDs differ from the previous ones.
    SplittableRandom seeds = new SplittableRandom(settings.seed());
    Behavior<Command> member =
        Behaviors.setup(context ->
            Behaviors.withTimers(timers ->
                Behaviors.withStash(
                    EARLY_MAX,
                    early ->
                        new MetadataQuorum(
                            context,
                            timers,
                            early,
                            settings,
                            seeds.nextLong(),
                            publisher,
                            contact,
                            peers))));
    Behavior<Command> overJournal =
        Behaviors.supervise(member)
            .onFailure(
                JournalEnded.class,
                // Akka and the journal have already logged the cause.
                SupervisorStrategy.restartWithBackoff(JOURNAL_BACKOFF, JOURNAL_BACKOFF, 0)
                    .withLoggingEnabled(false));
    return Behaviors.supervise(overJournal)
        .onFailure(
            SupervisorStrategy.restartWithBackoff(RESTART_BACKOFF_MIN, RESTART_BACKOFF_MAX, 0.1));
  }

  private MetadataQuorum(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      StashBuffer<Command> early,
      MetadataQuorumSettings settings,
      long seed,
      MetadataPublisher publisher,
      LeaderContact contact,
      Peers peers) {
    super(context);
    this.timers = timers;
    this.early = early;
    this.settings = settings;
    this.seed = seed;
    this.peers = new GuardedPeers(peers, this::core);
    this.commands =
        new CommandQueue(
            this.peers,
            new Forwarding(context.getSelf(), seed, settings.submitTimeout()),
            settings.submitTimeout());
    this.handovers = new Handovers(settings.drainer(), commands, context.getSelf(), timers);
    this.leadership =
        new MetadataLeadership(
            new DecisionContext(settings.nodeConfig(), Uuid::randomUuid, settings.loadBySet()),
            handovers::await,
            handovers::defer,
            request -> commands.retry(request, clock.monotonicNanos()));
    this.application = new MetadataApplication(publisher, settings.snapshotBytes());
    this.proposals = new Proposals(leadership, application, settings.votersTarget(), this::step);
    this.maintenance = new MetadataMaintenance(settings);
    this.contact = contact;
    this.ticker = new RaftTicker(settings.tickInterval().toNanos(), clock::slowdown);
    int nodeId = settings.raft().nodeId();
    this.journal =
        context.spawn(
            RaftJournal.create(context.getSelf(), settings),
            "journal",
            DispatcherSelector.blocking());
    this.writeQueue =
        new RaftWriteQueue(
            journal,
            envelope ->
                this.peers.send(
                    envelope.to(), new Receive(nodeId, core().historyId(), envelope.message())));
    context.watch(journal);
  }

  @Override
  public akka.actor.typed.javadsl.Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onAnyMessage(this::onMessage)
        .onSignal(
            Terminated.class,
            _ -> {
              throw new JournalEnded();
            })
        .onSignal(PreRestart.class, _ -> onRestart())
        .build();
  }

  private Behavior<Command> onMessage(Command command) {
    try {
      return process(command);
    } catch (LostEntriesException | UnreadableBytesException permanent) {
      // A restart would read the same journal and fail again.
      return endNode(permanent);
    }
  }

  private Behavior<Command> process(Command command) {
    if (command instanceof Recovered(var from, DurableState state)) {
      return from.equals(journal) ? onRecovered(state) : this;
    }
    if (core == null) {
      bufferDuringRecovery(command);
      return this;
    }
    handle(command);
    carryOut();
    return this;
  }

  /**
   * Fails all pending commands, which the restarted member would not know about. Callers must
   * retry.
   */
  private Behavior<Command> onRestart() {
    commands.failAll(RESTARTS);
    proposals.failAll(RESTARTS);
    return this;
  }

  /** Publishes a journal failure, which makes the journal's supervisor stop the node. */
  private Behavior<Command> endNode(RuntimeException cause) {
    var system = Adapter.toClassic(getContext().getSystem());
    Path directory = Path.of(system.settings().config().getString("milena.journal.dir"));
    system.eventStream().publish(new JournalFailed(directory, cause));
    return Behaviors.stopped();
  }

  /**
   * Buffers a message during recovery. Raft messages are dropped, which Raft tolerates like any
   * network loss.
   */
  private void bufferDuringRecovery(Command command) {
    switch (command) {
      case Receive _ -> {}
      case Submit submit -> commands.add(request(submit));
      default -> {
        if (!early.isFull()) {
          early.stash(command);
        }
      }
    }
  }

  private Request request(Submit submit) {
    return new Request(
        submit.command(),
        new ReplyTarget.Local(submit.replyTo(), clock.monotonicNanos()),
        Forwarding.HOPS_MAX);
  }

  private Request request(Forward forward) {
    return new Request(
        forward.command(),
        new ReplyTarget.Forwarded(forward.from(), forward.requestId(), forward.boundEpoch(), peers),
        forward.hops());
  }

  private Behavior<Command> onRecovered(DurableState state) {
    RaftCore recovered = new RaftCore(settings.raft(), state, seed);
    core = recovered;
    outstanding.addLast(recovered.start());
    carryOut();
    return early.unstashAll(this);
  }

  private void handle(Command command) {
    passTime();
    switch (command) {
      case Submit submit -> {
        commands.add(request(submit));
        routeCommands();
      }
      case Forward forward -> {
        if (peers.accepts(forward)) {
          commands.add(request(forward));
          routeCommands();
        }
      }
      case Receive received -> onReceived(received);
      case ForwardResponse response ->
          commands.onResponse(response, application.image().appliedIndex());
      case PeerExited(int nodeId, long nodeEpoch) -> onPeerExited(nodeId, nodeEpoch);
      case PeerRefused(int nodeId, long nodeEpoch) -> maintenance.recordRefusal(nodeId, nodeEpoch);
      case ChangeMembership(MembershipChange change) ->
          step(new Input.ChangeMembership(Proposals.UNTRACKED_ID, change));
      case TransferLeadership(int toNodeId) -> step(new Input.TransferLeadership(toNodeId));
      case GetStatus(ActorRef<RaftStatus> replyTo) -> replyTo.tell(core().status());
      case GetDivergedImage(var replyTo) ->
          replyTo.tell(
              core().condition() == RaftStatus.Condition.DIVERGED
                  ? Optional.of(MetadataApplication.replay(core().copyOfLog()))
                  : Optional.empty());
      case GetLeaderStatus request -> onGetLeaderStatus(request);
      case Written(var from, long sequence) -> {
        if (from.equals(journal)) {
          writeQueue.written(sequence);
          step(new Input.Persisted(sequence));
        }
      }
      case Recovered _ -> {}
      case Drained drained -> {
        handovers.onDrained(drained);
        routeCommands();
      }
      case Internal.RETRY_HANDOVERS -> {
        handovers.retry();
        routeCommands();
      }
      case Internal.DECIDE -> {
        decideIsSent = false;
        decide();
      }
      case Internal.FLUSHED -> step(new Input.Flushed());
      case Internal.TICK -> onTick();
      case Internal.EXPIRE -> expire();
    }
  }

  private RaftCore core() {
    if (core == null) {
      throw new IllegalStateException(
          "Cannot handle commands before journal recovery has completed");
    }
    return core;
  }

  /** Passes an input to Raft, and queues the effects to be carried out in order. */
  private Effects step(Input input) {
    Effects effects = core().step(input);
    outstanding.addLast(effects);
    return effects;
  }

  private void carryOut() {
    for (Effects next; (next = outstanding.pollFirst()) != null; ) {
      perform(next);
    }
  }

  private void perform(Effects effects) {
    writeQueue.carryOut(effects);
    effects.install().ifPresent(application::install);
    effects.install().ifPresent(_ -> commands.onEntriesSkipped());
    for (Entry entry : effects.apply()) {
      List<MetadataRecord> records = application.apply(entry);
      long imageIndex = application.image().appliedIndex();
      leadership.applied(new LogPosition(entry.index(), entry.epoch()), imageIndex);
      commands.onEntryApplied(entry.epoch(), records, imageIndex, clock.monotonicNanos());
    }
    commands.onImageApplied(application.image().appliedIndex());
    effects.reads().forEach(proposals::onRead);
    application
        .takeSnapshot()
        .ifPresent(taken -> step(new Input.SnapshotTaken(taken.index(), taken.data())));
    noteLeader();
    peers.reportCondition();
    adjustTicks();
    if (!effects.apply().isEmpty()) {
      maintenance.observe(application.image());
      runMaintenance();
    }
    routeCommands();
  }

  private void onGetLeaderStatus(GetLeaderStatus request) {
    int leader = core().leaderId();
    if (leader == core().nodeId() || leader == HardState.NO_NODE || request.hops() == 0) {
      request.replyTo().tell(maintenance.status(core()));
    } else {
      peers.send(leader, new GetLeaderStatus(request.replyTo(), request.hops() - 1));
    }
  }

  /** Handles a process exit. A late report about an earlier incarnation is ignored. */
  private void onPeerExited(int nodeId, long nodeEpoch) {
    NodeImage registered = application.image().members().get(nodeId);
    if (registered == null || registered.nodeEpoch() <= nodeEpoch) {
      maintenance.recordExit(nodeId, nodeEpoch);
      step(new Input.PeerExited(nodeId));
      runMaintenance();
    }
  }

  private void onReceived(Receive received) {
    if (!peers.accepts(received)) {
      return;
    }
    step(received.toInput());
    boolean isFollowing = maintenance.onMessage(received.from(), received.message(), core());
    // A member that fails while it applies the entries must not renew its contact.
    carryOut();
    if (isFollowing) {
      contact.renew(false, timeWithoutMajority());
    }
  }

  /**
   * Returns how long the leader, which may be this member, has been without contact with a
   * majority.
   */
  private Duration timeWithoutMajority() {
    return Duration.ofNanos(settings.tickInterval().toNanos() * core().ticksSinceQuorumContact());
  }

  /**
   * Delivers the ticks that are due before each message, so that Raft's clock is current regardless
   * of the timer interval.
   */
  private void passTime() {
    for (int due = ticker.due(clock.monotonicNanos()); due > 0; due--) {
      step(new Input.Tick());
    }
  }

  private void onTick() {
    ticker.timerIsOff();
    long ranNanos = ticker.takeElapsedNanos();
    if (!core().isDiskStalled()) {
      // While the disk is stalled this member sends nothing, so missing responses are not the other
      // nodes' fault.
      maintenance.advanceClock(ranNanos);
    }
    commands.tick(core(), clock.monotonicNanos());
    runMaintenance();
    routeCommands();
    decide();
    adjustTicks();
  }

  /** Updates the leader contact, and handles a change of the known leader or epoch. */
  private void noteLeader() {
    RaftCore raft = core();
    if (raft.isLeader()) {
      contact.renew(raft.membership().members().size() == 1, timeWithoutMajority());
    } else {
      contact.clearSingleMember();
    }
    contact.onAbsentVoterWait(settings.tickInterval().toNanos() * raft.absentVoterTicks());
    if (maintenance.noteLeader(raft)) {
      commands.leaderChanged(raft);
    }
  }

  /** Issues the fence commands and membership changes that the leader initiates itself. */
  private void runMaintenance() {
    RaftCore raft = core();
    if (!raft.isLeaderUpToDate()) {
      return;
    }
    if (maintainedEpoch != raft.epoch()) {
      maintainedEpoch = raft.epoch();
      handovers.onLeadership(application.image());
    }
    for (MetadataCommand<?> command : maintenance.commands(application.image(), raft)) {
      commands.add(new Request(command, ReplyTarget.NoReply.INSTANCE, 0));
    }
    maintenance
        .membershipChange(application.image(), raft)
        .ifPresent(change -> step(new Input.ChangeMembership(Proposals.UNTRACKED_ID, change)));
    if (!commands.isEmpty()) {
      sendDecide();
    }
  }

  /**
   * Schedules the next tick. The leader of a single-member quorum needs none, because it has no
   * heartbeats to send or monitor.
   */
  private void adjustTicks() {
    if (core().isLeader() && core().membership().members().size() == 1) {
      timers.cancel(Internal.TICK);
      ticker.timerIsOff();
      return;
    }
    long nanos = ticker.timer(clock.monotonicNanos(), core().idleTicks());
    if (nanos > 0) {
      timers.startSingleTimer(Internal.TICK, Duration.ofNanos(nanos));
    }
  }

  /** Routes the queued commands to the leader, or starts their timeout if it is unknown. */
  private void routeCommands() {
    switch (commands.route(core(), application.image(), clock.monotonicNanos())) {
      case NONE -> {}
      case DECIDE -> sendDecide();
      case WAIT -> {
        if (!timers.isTimerActive(Internal.EXPIRE)) {
          timers.startSingleTimer(Internal.EXPIRE, settings.submitTimeout());
        }
      }
    }
  }

  private void sendDecide() {
    if (!decideIsSent) {
      decideIsSent = true;
      getContext().getSelf().tell(Internal.DECIDE);
    }
  }

  private void decide() {
    // Raft counts entries as applied once it has returned them, so apply them to the image first.
    carryOut();
    RaftCore raft = core();
    // Commands that arrive during a write are decided as one batch after it.
    if (commands.isEmpty() || writeQueue.isBusy() || !raft.acceptsProposals()) {
      return;
    }
    if (!leadership.hasStarted(raft.epoch())) {
      leadership.begin(raft.epoch(), application.image());
    }
    proposals.decide(commands.waiting(), raft.membership());
    if (!commands.isEmpty()) {
      sendDecide();
    }
  }

  /**
   * Fails all queued commands if there is still no leader. Callers that arrived after the timer
   * started are failed early, and must retry.
   */
  private void expire() {
    if (core().isLeaderUpToDate()) {
      sendDecide();
      return;
    }
    commands.rejectAll(
        "No metadata quorum leader was available within "
            + settings.submitTimeout().toMillis()
            + " ms: a majority of the voters "
            + core().membership().voters()
            + " must be running and connected");
  }
}
