package io.milena.metadata.raft.core;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.actor.RaftStorage;
import io.milena.metadata.actor.SimulatedStorage;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.RaftStatus;
import io.milena.metadata.raft.Snapshot;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;

/**
 * A server of the Raft simulation with its disk. Its state machine is a hash of the applied
 * entries, and everything that it does is reported to the {@link SafetyChecker}.
 */
final class CheckedServer implements SimulatedServer.Host {
  private static final int SNAPSHOT_PADDING_BYTES = 50;

  final int nodeId;
  final MemoryDisk disk = new MemoryDisk();
  private final SimulatedCluster cluster;
  private final SplittableRandom random;
  private final Membership initial;
  private final SimulatedServer server;
  private final ArrayDeque<Step> steps = new ArrayDeque<>();

  /**
   * A step whose effects are not durable yet.
   *
   * @param previousEpoch the epoch of the entry that precedes those to persist
   * @param ledEpoch the epoch that this server led after the step, or {@link #NONE}
   */
  private record Step(int previousEpoch, int ledEpoch) {
    static final int NONE = 0;
  }

  /** The incarnation number, which identifies events from before a restart. */
  int incarnation;

  long pausedUntil;

  /** Whether a write has ever completed. A real node knows this from its other files. */
  boolean hasRun;

  /** Whether the log has had this server as its only voter since the last committed membership. */
  boolean mayBeSoleVoter;

  /**
   * The checker ignores an interrupted write, because a sole voter may lose it and reuse the epoch.
   */
  private boolean isCrashing;

  private long appliedIndex;
  private long stateHash;

  CheckedServer(
      SimulatedCluster cluster, RaftConfig config, Membership initial, SplittableRandom random) {
    this.cluster = cluster;
    this.initial = initial;
    this.random = random;
    nodeId = config.nodeId();
    server = new SimulatedServer(this, config);
  }

  boolean isUp() {
    return core().isPresent();
  }

  boolean isFlushing() {
    return server.isFlushing();
  }

  Optional<RaftCore> core() {
    return server.core();
  }

  long appliedIndex() {
    return appliedIndex;
  }

  void start() {
    incarnation++;
    cluster.checker.onRestart(nodeId);
    appliedIndex = 0;
    stateHash = 0;
    steps.clear();
    isCrashing = false;
    long historyId = initial.isSoleVoter(nodeId) ? random.nextLong() : HardState.NO_HISTORY_ID;
    RaftStorage.Past past =
        hasRun ? new RaftStorage.Past.WithOthers() : new RaftStorage.Past.None(initial, historyId);
    server.start(new SimulatedStorage(disk.root(), past), random.nextLong());
  }

  @Override
  public DurableState beforeStart(DurableState state) {
    boolean isEmpty = state.entries().isEmpty() && state.snapshot().position().index() == 0;
    return switch (cluster.fault) {
      case BOOTSTRAPS_ON_EMPTY_JOURNAL ->
          isEmpty && initial.isSoleVoter(nodeId) ? DurableState.initial(initial) : state;
      case TRUSTS_DAMAGED_JOURNAL ->
          state.marker().isRecovering()
              ? new DurableState(state.hardState(), state.snapshot(), state.entries())
              : state;
      default -> state;
    };
  }

  /** Kills the process, possibly between two system calls of a write, and may cut the power. */
  void crash() {
    incarnation++;
    isCrashing = true;
    disk.crashAfter(random.nextInt(12));
    try {
      server.crash(random.nextBoolean());
    } catch (MemoryDisk.ProcessKilled | CompletionException interrupted) {
      if (!disk.hasCrashed()) {
        throw interrupted;
      }
    }
    if (random.nextBoolean()) {
      disk.losePower(random);
    } else {
      disk.killProcess();
    }
  }

  void step(Input input) {
    server.step(input);
  }

  void flushed() {
    server.flushed();
    hasRun = true;
  }

  void takeSnapshot() {
    if (appliedIndex > 0) {
      byte[] data =
          ByteBuffer.allocate(Long.BYTES + SNAPSHOT_PADDING_BYTES).putLong(stateHash).array();
      step(new Input.SnapshotTaken(appliedIndex, data));
    }
  }

  @Override
  public void onStep(RaftCore running, Effects effects) {
    cluster.checker.afterStep(running, effects);
    if (cluster.fault == ShellFault.SENDS_BEFORE_PERSISTING) {
      effects
          .messages()
          .forEach(sent ->
              cluster.send(
                  sent.to(), new Input.Receive(nodeId, running.historyId(), sent.message())));
    }
    List<Entry> entries = effects.persist().entries();
    int previousEpoch =
        entries.isEmpty() ? 0 : running.log().epochAt(entries.getFirst().index() - 1);
    steps.addLast(new Step(previousEpoch, running.isLeader() ? running.epoch() : Step.NONE));
    if (running.condition() == RaftStatus.Condition.DIVERGED) {
      throw new SafetyChecker.SafetyViolation("Second history: " + running.status());
    }
    if (running.membership().isSoleVoter(nodeId)) {
      mayBeSoleVoter = true;
      // Such a server would elect itself after a restart, without polling the others.
      if (running.condition() != RaftStatus.Condition.RECOVERING
          && running.status().last().index() < cluster.checker.committedIndex()) {
        throw new SafetyChecker.SafetyViolation(
            "A sole voter lacks committed entries: " + running.status());
      }
    } else if (!running.isMembershipChanging() && !server.isFlushing()) {
      mayBeSoleVoter = false;
    }
    effects.install().ifPresent(this::install);
    effects.apply().forEach(this::apply);
    effects.reads().forEach(outcome -> cluster.onRead(this, outcome));
  }

  @Override
  public void send(int to, Input.Receive message) {
    if (cluster.fault != ShellFault.SENDS_BEFORE_PERSISTING) {
      cluster.send(to, message);
    }
  }

  @Override
  public void scheduleFlush() {
    cluster.scheduleFlush(this);
  }

  @Override
  public Persist beforeWrite(Persist persist) {
    if (!isCrashing) {
      cluster.checker.afterWrite(nodeId, persist.entries(), steps.getFirst().previousEpoch());
    }
    return cluster.fault == ShellFault.FORGETS_VOTES
        ? new Persist(
            persist.sequence(),
            Optional.empty(),
            persist.truncateFrom(),
            persist.snapshot(),
            persist.entries(),
            persist.marker())
        : persist;
  }

  @Override
  public void onDurable(Effects effects) {
    int ledEpoch = steps.removeFirst().ledEpoch();
    if (ledEpoch != Step.NONE) {
      cluster.checker.afterLeading(nodeId, ledEpoch);
    }
  }

  private void install(Snapshot snapshot) {
    appliedIndex = snapshot.position().index();
    cluster.onInstall();
    stateHash = ByteBuffer.wrap(snapshot.data()).getLong();
    checkState();
  }

  private void apply(Entry entry) {
    if (entry.index() != appliedIndex + 1) {
      throw new SafetyChecker.SafetyViolation(
          "Node %d applies %d after %d".formatted(nodeId, entry.index(), appliedIndex));
    }
    appliedIndex = entry.index();
    stateHash = SafetyChecker.hash(stateHash, entry);
    checkState();
  }

  private void checkState() {
    if (stateHash != cluster.checker.stateHashAt(appliedIndex)) {
      throw new SafetyChecker.SafetyViolation(
          "Node %d has another state at %d".formatted(nodeId, appliedIndex));
    }
  }
}
