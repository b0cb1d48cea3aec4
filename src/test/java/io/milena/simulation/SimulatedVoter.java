package io.milena.simulation;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.actor.RaftStorage;
import io.milena.metadata.actor.SimulatedStorage;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.core.RaftCore;
import io.milena.metadata.raft.core.SimulatedServer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The Raft server of one incarnation of a node, with its journal on the node's disk. */
final class SimulatedVoter implements SimulatedServer.Host {

  private static final int TICK_MS_MAX = 100;

  private final ClusterSimulation cluster;
  private final int nodeId;
  private final SimulatedProcess process;
  private final Consumer<byte[]> onCommitted;
  private final SimulatedServer server;
  private final ArrayDeque<Runnable> queued = new ArrayDeque<>();

  /** Runs when the proposal of this leader is committed, or null if there is none. */
  private @Nullable Runnable onProposalCommitted;

  /**
   * @param onCommitted receives the committed commands in order, starting with the first one
   */
  SimulatedVoter(
      ClusterSimulation cluster,
      int nodeId,
      SimulatedProcess process,
      Consumer<byte[]> onCommitted) {
    this.cluster = cluster;
    this.nodeId = nodeId;
    this.process = process;
    this.onCommitted = onCommitted;
    this.server =
        new SimulatedServer(
            this,
            cluster.quorum.awaitsAllVoters
                ? RaftConfig.defaults(nodeId, Integer.MAX_VALUE)
                : RaftConfig.defaults(nodeId));
  }

  void start(Path dataDirectory, boolean isNew) {
    Membership all =
        Membership.ofVoters(cluster.nodes.stream().map(node -> node.id).toArray(Integer[]::new));
    RaftStorage.Past past =
        isNew
            ? new RaftStorage.Past.None(all, HardState.NO_HISTORY_ID)
            : new RaftStorage.Past.WithOthers();
    server.start(new SimulatedStorage(dataDirectory, past), cluster.time.random.nextLong());
    process.every(TICK_MS_MAX, () -> step(new Input.Tick()));
  }

  int leaderId() {
    return core().leaderId();
  }

  /** Runs an action once this server leads and has committed its whole log, unless it resigns. */
  void whenAllCommitted(Runnable action) {
    queued.add(action);
    runQueued();
  }

  void propose(byte[] data, Runnable onDone) {
    onProposalCommitted = onDone;
    server.step(new Input.Propose(0, data));
  }

  private RaftCore core() {
    return server.core().orElseThrow();
  }

  private void step(Input input) {
    server.step(input);
    runQueued();
  }

  private void runQueued() {
    if (!core().isLeader()) {
      queued.clear();
    }
    while (!queued.isEmpty()
        && onProposalCommitted == null
        && core().isLeaderUpToDate()
        && core().acceptsProposals()) {
      queued.remove().run();
    }
  }

  @Override
  public void onStep(RaftCore core, Effects effects) {
    if (!core.isLeader()) {
      onProposalCommitted = null;
    }
    for (Entry entry : effects.apply()) {
      if (entry.payload() instanceof EntryPayload.Command(byte[] data)) {
        onCommitted.accept(data);
        Runnable done = onProposalCommitted;
        onProposalCommitted = null;
        if (done != null) {
          done.run();
        }
      }
    }
  }

  @Override
  public void send(int to, Input.Receive message) {
    SimulatedBroker.Incarnation receiver = cluster.node(to).running();
    if (receiver != null && process.isAlive()) {
      cluster.network.send(
          nodeId,
          to,
          () ->
              receiver.process.after(
                  0, () -> requireNonNull(receiver.metadata.voter()).step(message)));
    }
  }

  @Override
  public void scheduleFlush() {
    process.execute(() -> {
      server.flushed();
      runQueued();
    });
  }
}
