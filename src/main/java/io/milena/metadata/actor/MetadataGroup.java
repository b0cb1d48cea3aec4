package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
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
import io.milena.journal.JournalFailed;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.NodeImage;
import io.milena.raft.DurableState;
import io.milena.raft.Effects;
import io.milena.raft.Entry;
import io.milena.raft.HardState;
import io.milena.raft.Input;
import io.milena.raft.LogPosition;
import io.milena.raft.LostEntriesException;
import io.milena.raft.MembershipChange;
import io.milena.raft.Message;
import io.milena.raft.RaftStatus;
import io.milena.raft.core.RaftCore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * This node's member of the metadata group: runs {@link RaftCore}, decides commands while it leads,
 * and applies what is committed to the image of {@link MetadataPublisher}. One a node.
 *
 * <p>What Raft must not forget is kept by {@link RaftJournal}. Messages wait for it ({@link
 * Durability}); images do not, as a majority has what is committed: nodes with slow disks learn no
 * later than others who leads. While a write is under way a leader lets commands wait, and decides
 * them as one batch with one write.
 *
 * <p>Commands that come before a leader is there wait in a {@link CommandQueue}, for at most the
 * settings' {@code submitTimeout}; beyond that they are refused as {@link Unavailable}. A group of
 * one elects itself at once and needs no ticks: then no timer runs.
 */
public final class MetadataGroup extends AbstractBehavior<MetadataGroup.Command> {

  /**
   * Name of the child that takes what is large for this actor: remoting has a connection of its own
   * for such receivers (large-message-destinations in milena-akka.conf).
   */
  private static final String BULK = "bulk";

  /** What comes while the journal is read at a start, other than commands; more is dropped. */
  private static final int EARLY_MAX = 1_024;

  private static final Duration RESTART_BACKOFF_MIN = Duration.ofMillis(200);
  private static final Duration RESTART_BACKOFF_MAX = Duration.ofSeconds(5);

  /** A disk that was full is looked at again so often. */
  private static final Duration JOURNAL_BACKOFF = Duration.ofSeconds(1);

  private static final String RESTARTS =
      "This node's metadata member begins anew; whether the command was decided is unknown";

  /** What the member is told. */
  public sealed interface Command {}

  /** What members on different nodes say to each other. */
  public sealed interface Remote extends Command, ClusterMessage {}

  /** Somebody on this node asks for a change. */
  public record Submit(MetadataCommand<?> command, ActorRef<Outcome> replyTo) implements Command {}

  /** A message of another member's Raft arrived. */
  public record Receive(int from, Message message) implements Remote {}

  /**
   * Somebody on another node asks for a change.
   *
   * @param from that node's member, which gets {@link Answered}
   * @param requestId to be returned
   * @param hops how many more members may pass it on to the leader
   */
  public record Forward(
      ActorRef<Command> from, long requestId, MetadataCommand<?> command, int hops)
      implements Remote {}

  /**
   * What became of a {@link Forward}.
   *
   * @param imageIndex of an image that shows it
   */
  public record Answered(long requestId, Outcome outcome, long imageIndex) implements Remote {}

  /** A member's process, which was registered with this epoch, is gone for certain. */
  public record PeerGone(int nodeId, long nodeEpoch) implements Command {}

  /** The group shall change, if this node leads it; refusals show in the status only. */
  public record ChangeMembership(MembershipChange change) implements Command {}

  /** Leadership shall go to another voter, if this node has it. */
  public record TransferLeadership(int toNodeId) implements Command {}

  /** How the group looks from here. */
  public record GetStatus(ActorRef<RaftStatus> replyTo) implements Command {}

  /**
   * How the group looks from its leader, wherever that is.
   *
   * @param hops how many more members may pass it on
   */
  public record GetLeaderStatus(ActorRef<LeaderStatus> replyTo, int hops) implements Remote {}

  /**
   * How the group looks from its leader, or from a member that knows none.
   *
   * @param silentMs for how long nothing was heard of each node; without those never heard of
   */
  public record LeaderStatus(RaftStatus status, Map<Integer, Long> silentMs)
      implements ClusterMessage {
    public LeaderStatus {
      silentMs = Map.copyOf(silentMs);
    }
  }

  /**
   * What earlier lives left behind.
   *
   * @param journal who says so: a member that has begun anew may still hear of its last one
   */
  record Recovered(ActorRef<RaftJournal.Write> journal, DurableState state) implements Command {}

  /**
   * Everything up to a {@link io.milena.raft.Persist} is durable.
   *
   * @param journal who says so
   */
  record Written(ActorRef<RaftJournal.Write> journal, long sequence) implements Command {}

  enum Internal implements Command {
    /** Decide what waits: sent once for everything that waits in the mailbox. */
    DECIDE,
    TICK,
    /** Looks for commands that waited too long. */
    EXPIRE
  }

  /**
   * A command, wherever it was asked for.
   *
   * @param hops how many more members may pass it on
   */
  record Request(MetadataCommand<?> command, Asker asker, int hops) {}

  /** What became of a command. */
  public sealed interface Outcome {}

  /** It was decided, and what it led to is committed and applied here. */
  public record Decided(MetadataReply reply) implements Outcome {}

  /** No leader could be asked, or it lost its leadership meanwhile. */
  public record Unavailable(String reason) implements Outcome {}

  /** The journal's actor has ended, and with it this life of the member. */
  private static final class JournalEnded extends RuntimeException {
    private static final long serialVersionUID = 1;

    JournalEnded() {
      super("the metadata journal takes nothing more");
    }
  }

  private final TimerScheduler<Command> timers;
  private final StashBuffer<Command> early;
  private final MetadataGroupSettings settings;
  private final long seed;
  private final Peers peers;
  private final Clock clock = Clock.system();
  private final MetadataLeadership leadership;
  private final Proposals proposals;
  private final MetadataApplication application;
  private final MetadataUpkeep upkeep;
  private final LeaderContact contact;
  private final CommandQueue commands;
  private final Ticking ticking;
  private final ActorRef<RaftJournal.Write> journal;
  private final Durability durability;

  /** Built once the journal has shown what is durable. */
  private @Nullable RaftCore core;

  private final ArrayDeque<Effects> outstanding = new ArrayDeque<>();
  private boolean decideIsSent;

  /**
   * Starts anew from its journal whenever it fails, be it the journal or a broken invariant.
   *
   * @param publisher gets every image that this node has applied
   */
  public static Behavior<Command> create(
      MetadataGroupSettings settings,
      MetadataPublisher publisher,
      LeaderContact contact,
      Peers peers) {
    // Each life draws its own: requests are told apart by numbers that begin with it.
    SplittableRandom seeds = new SplittableRandom(settings.seed());
    Behavior<Command> member =
        Behaviors.setup(context ->
            Behaviors.withTimers(timers ->
                Behaviors.withStash(
                    EARLY_MAX,
                    early ->
                        new MetadataGroup(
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
                // Akka and the journal have said why.
                SupervisorStrategy.restartWithBackoff(JOURNAL_BACKOFF, JOURNAL_BACKOFF, 0)
                    .withLoggingEnabled(false));
    return Behaviors.supervise(overJournal)
        .onFailure(
            SupervisorStrategy.restartWithBackoff(RESTART_BACKOFF_MIN, RESTART_BACKOFF_MAX, 0.1));
  }

  private MetadataGroup(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      StashBuffer<Command> early,
      MetadataGroupSettings settings,
      long seed,
      MetadataPublisher publisher,
      LeaderContact contact,
      Peers peers) {
    super(context);
    this.timers = timers;
    this.early = early;
    this.settings = settings;
    this.seed = seed;
    this.peers = peers;
    this.leadership =
        new MetadataLeadership(
            new DecisionContext(settings.nodeConfig(), Uuid::randomUuid, settings.loadBySet()));
    this.application = new MetadataApplication(publisher, settings.snapshotBytes());
    this.proposals = new Proposals(leadership, application, settings.votersTarget(), this::step);
    this.upkeep = new MetadataUpkeep(settings);
    this.contact = contact;
    this.commands =
        new CommandQueue(peers, new Forwarding(context.getSelf(), seed, settings.submitTimeout()));
    this.ticking = new Ticking(settings.tickInterval().toNanos());
    int nodeId = settings.raft().nodeId();
    this.journal = context.spawn(RaftJournal.create(context.getSelf(), settings), "journal");
    this.durability =
        new Durability(
            journal,
            envelope -> peers.send(envelope.to(), new Receive(nodeId, envelope.message())));
    context.watch(journal);
    spawnBulkReceiver();
  }

  private void spawnBulkReceiver() {
    ActorRef<Command> self = getContext().getSelf();
    getContext()
        .spawn(
            Behaviors.<Command>receiveMessage(large -> {
              self.tell(large);
              return Behaviors.same();
            }),
            BULK);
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
    if (command instanceof Recovered(var from, DurableState state)) {
      return from.equals(journal) ? onRecovered(state) : this;
    }
    if (core == null) {
      keepForLater(command);
      return this;
    }
    try {
      handle(command);
      carryOut();
      return this;
    } catch (LostEntriesException lost) {
      return endNode(lost);
    }
  }

  /** The next life knows of nobody who has asked this one: they are to ask again. */
  private Behavior<Command> onRestart() {
    commands.end(RESTARTS);
    proposals.end(RESTARTS);
    return this;
  }

  /** Whoever watches over the journal ends the node. */
  private Behavior<Command> endNode(LostEntriesException lost) {
    var system = Adapter.toClassic(getContext().getSystem());
    Path directory = Path.of(system.settings().config().getString("milena.journal.dir"));
    system.eventStream().publish(new JournalFailed(directory, lost));
    return Behaviors.stopped();
  }

  /** What other members said meanwhile is as if the network had lost it, which they bear. */
  private void keepForLater(Command command) {
    switch (command) {
      case Receive _ -> {}
      case Submit submit -> commands.add(request(submit));
      case Forward forward -> commands.add(request(forward));
      default -> {
        if (!early.isFull()) {
          early.stash(command);
        }
      }
    }
  }

  private static Request request(Submit submit) {
    return new Request(submit.command(), new Asker.Here(submit.replyTo()), Forwarding.HOPS_MAX);
  }

  private static Request request(Forward forward) {
    return new Request(
        forward.command(),
        new Asker.Elsewhere(forward.from(), forward.requestId()),
        forward.hops());
  }

  private Behavior<Command> onRecovered(DurableState state) {
    RaftCore recovered = new RaftCore(settings.raft(), state, seed);
    core = recovered;
    outstanding.addLast(recovered.start());
    carryOut();
    greet();
    return early.unstashAll(this);
  }

  /**
   * Lets the others know that this life of the node is there. Akka's remoting refuses to send to a
   * node whose last life was removed until it hears of the next one; a learner, which asks for no
   * votes, might speak with one of them only, and the leader could not answer.
   */
  private void greet() {
    ActorRef<LeaderStatus> nobody = getContext().getSystem().ignoreRef();
    peers.contacts().forEach(node -> peers.send(node, new GetLeaderStatus(nobody, 0)));
  }

  private void handle(Command command) {
    passTime();
    switch (command) {
      case Submit submit -> {
        commands.add(request(submit));
        place();
      }
      case Forward forward -> {
        commands.add(request(forward));
        place();
      }
      case Receive(int from, Message message) -> onReceived(from, message);
      case Answered answered -> commands.answered(answered, application.image().appliedIndex());
      case PeerGone(int nodeId, long nodeEpoch) -> onPeerGone(nodeId, nodeEpoch);
      case ChangeMembership(MembershipChange change) ->
          step(new Input.ChangeMembership(Proposals.OF_NOBODY, change));
      case TransferLeadership(int toNodeId) -> step(new Input.TransferLeadership(toNodeId));
      case GetStatus(ActorRef<RaftStatus> replyTo) -> replyTo.tell(core().status());
      case GetLeaderStatus asked -> onGetLeaderStatus(asked);
      case Written(var from, long sequence) -> {
        if (from.equals(journal)) {
          durability.written(sequence);
          step(new Input.Persisted(sequence));
        }
      }
      case Recovered _ -> {}
      case Internal.DECIDE -> {
        decideIsSent = false;
        decide();
      }
      case Internal.TICK -> onTick();
      case Internal.EXPIRE -> expire();
    }
  }

  private RaftCore core() {
    if (core == null) {
      throw new IllegalStateException("no command is handled before recovery is completed");
    }
    return core;
  }

  /** The effects are carried out in their turn. */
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
    durability.carryOut(effects);
    effects.install().ifPresent(application::install);
    for (Entry entry : effects.apply()) {
      LogPosition position = application.apply(entry);
      leadership.applied(position, application.image().appliedIndex());
    }
    commands.shown(application.image().appliedIndex());
    effects.reads().forEach(proposals::onRead);
    application
        .takeSnapshot()
        .ifPresent(taken -> step(new Input.SnapshotTaken(taken.index(), taken.data())));
    noteLeader();
    adjustTicks();
    if (!effects.apply().isEmpty()) {
      doUpkeep();
    }
    place();
  }

  private void onGetLeaderStatus(GetLeaderStatus asked) {
    int leader = core().leaderId();
    if (leader == core().nodeId() || leader == HardState.NOBODY || asked.hops() == 0) {
      asked.replyTo().tell(new LeaderStatus(core().status(), upkeep.silentMs()));
    } else {
      peers.send(leader, new GetLeaderStatus(asked.replyTo(), asked.hops() - 1));
    }
  }

  /** Word of an earlier life is late, and says nothing of the one that is registered now. */
  private void onPeerGone(int nodeId, long nodeEpoch) {
    NodeImage registered = application.image().nodes().get(nodeId);
    if (registered == null || registered.nodeEpoch() <= nodeEpoch) {
      upkeep.gone(nodeId, nodeEpoch);
      step(new Input.PeerGone(nodeId));
      doUpkeep();
    }
  }

  private void onReceived(int from, Message message) {
    upkeep.heard(from);
    step(new Input.Receive(from, message));
    if (from == core().leaderId()) {
      contact.renew(false, silence());
    }
  }

  /** For how long the leader, be it this member, has missed its majority. */
  private Duration silence() {
    return Duration.ofNanos(settings.tickInterval().toNanos() * core().ticksSilent());
  }

  /** Whatever comes is judged by the time at which it comes, however long the timer rests. */
  private void passTime() {
    for (int due = ticking.due(clock.monotonicNanos()); due > 0; due--) {
      step(new Input.Tick());
    }
  }

  private void onTick() {
    ticking.timerIsOff();
    long ranNanos = ticking.takeRun();
    if (!durability.standsStill()) {
      // Else nobody has heard this member, and their silence is its own.
      upkeep.pass(ranNanos, application.image());
    }
    commands.tick(core(), clock.monotonicNanos());
    doUpkeep();
    place();
    decide();
    adjustTicks();
  }

  /** What must happen when another leader, or another epoch of one, comes to be known. */
  private void noteLeader() {
    RaftCore raft = core();
    if (raft.isLeader()) {
      contact.renew(raft.membership().members().size() == 1, silence());
    } else {
      contact.leaveAlone();
    }
    if (upkeep.noteLeader(raft)) {
      commands.leaderChanged(raft);
    }
  }

  /** The leader's own initiative. */
  private void doUpkeep() {
    RaftCore raft = core();
    if (!raft.isLeaderUpToDate()) {
      return;
    }
    for (MetadataCommand<?> command : upkeep.commands(application.image())) {
      commands.add(new Request(command, Asker.Nobody.INSTANCE, 0));
    }
    upkeep
        .membershipChange(application.image(), raft)
        .ifPresent(change -> step(new Input.ChangeMembership(Proposals.OF_NOBODY, change)));
    if (!commands.isEmpty()) {
      sendDecide();
    }
  }

  /** A leader without others has no silence to notice and no heartbeat to send. */
  private void adjustTicks() {
    if (core().isLeader() && core().membership().members().size() == 1) {
      timers.cancel(Internal.TICK);
      ticking.timerIsOff();
      return;
    }
    long nanos = ticking.timer(clock.monotonicNanos(), core().ticksAtRest());
    if (nanos > 0) {
      timers.startSingleTimer(Internal.TICK, Duration.ofNanos(nanos));
    }
  }

  /** Commands that wait go to whoever leads, if that is known. */
  private void place() {
    switch (commands.place(core(), clock.monotonicNanos())) {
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
    // The core counts entries as applied once it has handed them out: the image must have them.
    carryOut();
    RaftCore raft = core();
    // What comes during a write is one batch after it.
    if (commands.isEmpty() || durability.isBusy() || !raft.takesProposals()) {
      return;
    }
    if (!leadership.isOf(raft.epoch())) {
      leadership.begin(raft.epoch(), application.image());
    }
    proposals.decide(commands.waiting(), raft.membership());
    if (!commands.isEmpty()) {
      sendDecide();
    }
  }

  /** Askers have given up by now, or will soon: whoever came in between asks again. */
  private void expire() {
    if (core().isLeaderUpToDate()) {
      sendDecide();
      return;
    }
    commands.refuseAll(
        "No metadata leader within "
            + settings.submitTimeout().toMillis()
            + " ms: a majority of the voters "
            + core().membership().voters()
            + " must be running and connected");
  }
}
