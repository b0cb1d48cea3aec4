package io.milena.raft.core;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.Snapshot;
import io.milena.metadata.raft.core.RaftCore;
import io.milena.metadata.raft.core.SafetyChecker;
import io.milena.metadata.raft.core.ShellFault;
import io.milena.metadata.raft.core.SimulatedCluster;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * A simulated process with a disk. It executes effects in order, one flush at a time, and applies
 * entries without waiting for the flush. A crash loses all state that is not on the disk.
 */
final class SimulatedServer {
  private static final int SNAPSHOT_PADDING_BYTES = 50;

  final int nodeId;
  private final SimulatedCluster cluster;
  private final SplittableRandom random;
  private final RaftConfig config;
  private final DurableState disk;
  private final ArrayDeque<PendingEffects> todo = new ArrayDeque<>();

  /**
   * @param previousEpoch the epoch of the entry that precedes those to persist
   * @param ledEpoch the epoch that this server led after the step, or {@link #NONE}
   */
  private record PendingEffects(Effects effects, int previousEpoch, int ledEpoch) {
    static final int NONE = 0;
  }

  private Optional<RaftCore> core = Optional.empty();
  private boolean isFlushing;

  /** The incarnation number, which identifies events from before a restart. */
  int incarnation;

  long pausedUntil;

  private long appliedIndex;
  private long stateHash;

  SimulatedServer(
      SimulatedCluster cluster, RaftConfig config, Membership initial, SplittableRandom random) {
    this.cluster = cluster;
    this.config = config;
    this.random = random;
    nodeId = config.nodeId();
    disk = DurableState.initial(initial);
  }

  boolean isUp() {
    return core.isPresent();
  }

  Optional<RaftCore> core() {
    return core;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  void start() {
    incarnation++;
    cluster.checker.onRestart(nodeId);
    appliedIndex = 0;
    stateHash = 0;
    isFlushing = false;
    todo.clear();
    var started = new RaftCore(config, disk, random.nextLong());
    core = Optional.of(started);
    carryOut(started, started.start());
  }

  /** Kills the process. Some of the in-flight writes may have reached the disk. */
  void crash() {
    incarnation++;
    if (isFlushing && random.nextInt(3) == 0) {
      write(todo.getFirst());
    }
    todo.clear();
    core = Optional.empty();
  }

  void step(Input input) {
    core.ifPresent(running -> carryOut(running, running.step(input)));
  }

  void takeSnapshot() {
    if (appliedIndex > 0) {
      byte[] data =
          ByteBuffer.allocate(Long.BYTES + SNAPSHOT_PADDING_BYTES).putLong(stateHash).array();
      step(new Input.SnapshotTaken(appliedIndex, data));
    }
  }

  /** Completes the flush that is in progress. */
  void flushed() {
    PendingEffects done = todo.removeFirst();
    write(done);
    isFlushing = false;
    finish(done);
    step(new Input.Persisted(done.effects().persist().sequence()));
    proceed();
  }

  private void carryOut(RaftCore running, Effects effects) {
    cluster.checker.afterStep(running, effects);
    if (cluster.fault == ShellFault.SENDS_BEFORE_PERSISTING) {
      effects.messages().forEach(envelope -> cluster.send(nodeId, envelope));
    }
    List<Entry> entries = effects.persist().entries();
    int previousEpoch =
        entries.isEmpty() ? 0 : running.log().epochAt(entries.getFirst().index() - 1);
    todo.addLast(
        new PendingEffects(
            effects, previousEpoch, running.isLeader() ? running.epoch() : PendingEffects.NONE));
    effects.install().ifPresent(this::install);
    effects.apply().forEach(this::apply);
    effects.reads().forEach(outcome -> cluster.onRead(this, outcome));
    proceed();
  }

  private void proceed() {
    while (!isFlushing && !todo.isEmpty()) {
      if (todo.getFirst().effects().persist().isEmpty()) {
        finish(todo.removeFirst());
      } else {
        isFlushing = true;
        cluster.scheduleFlush(this);
      }
    }
  }

  private void finish(PendingEffects done) {
    Effects effects = done.effects();
    if (done.ledEpoch() != PendingEffects.NONE) {
      cluster.checker.afterLeading(nodeId, done.ledEpoch());
    }
    if (cluster.fault != ShellFault.SENDS_BEFORE_PERSISTING) {
      effects.messages().forEach(envelope -> cluster.send(nodeId, envelope));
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

  private void write(PendingEffects done) {
    Persist persist = done.effects().persist();
    cluster.checker.afterWrite(nodeId, persist.entries(), done.previousEpoch());
    disk.replay(
        cluster.fault == ShellFault.FORGETS_VOTES
            ? new Persist(
                persist.sequence(),
                Optional.empty(),
                persist.truncateFrom(),
                persist.snapshot(),
                persist.entries())
            : persist);
  }
}
