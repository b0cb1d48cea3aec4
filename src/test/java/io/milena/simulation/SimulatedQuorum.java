package io.milena.simulation;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.Decision;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.MetadataInvariants;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.placement.Handover;
import io.milena.metadata.placement.HandoverGate;
import io.milena.metadata.raft.HardState;
import io.milena.replication.Drain;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The metadata quorum, which decides commands with the production rules. In some runs each node is
 * a {@link SimulatedVoter} with a journal on its disk. In the others one dedicated controller
 * replaces Raft, so that metadata also changes while most nodes are down.
 */
final class SimulatedQuorum {

  private static final int REQUEST_TIMEOUT_MS = 2_000;

  /** A committed entry, and the result of applying it. */
  private record Committed(ByteBuffer data, MetadataReplay.Applied applied) {}

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final DecisionContext context;
  private final List<Committed> log = new ArrayList<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean isCompleting;

  /** Whether all commands are dropped, as when a majority of the voters is down. */
  boolean isDown;

  /** Whether a restarted voter waits for all others, which makes any old copy harmless. */
  boolean awaitsAllVoters = true;

  /** The time from the end of a drain to its decision, as when the quorum's disks are slow. */
  int decisionDelayMs;

  SimulatedQuorum(ClusterSimulation cluster) {
    this.cluster = cluster;
    this.time = cluster.time;
    this.context =
        new DecisionContext(cluster.settings.nodeConfig(), () -> new Uuid(9, 100 + log.size()));
  }

  /** Returns the image with every entry that any node knows to be committed. */
  MetadataImage image() {
    return image;
  }

  /** Decides a command that does not come from a node. It is dropped if there is no leader. */
  void decide(MetadataCommand<?> command) {
    if (isDown) {
      return;
    }
    if (!cluster.settings.hasRaft()) {
      decideNow(command, HandoverGate.closed(), _ -> {});
      return;
    }
    for (SimulatedBroker node : cluster.nodes) {
      if (node.running() != null) {
        node.running().metadata.propose(command, (_, _) -> {});
      }
    }
  }

  /** Decides a command on the dedicated controller, after the drains that it requires. */
  private void decideNow(
      MetadataCommand<?> command, HandoverGate gate, Consumer<MetadataReply> onReply) {
    Decision<?> decision = MetadataCore.decide(image, command, context.with(gate));
    List<Handover> awaited = gate.takeAwaited();
    List<Handover> deferred = gate.takeDeferred();
    if (!awaited.isEmpty()) {
      drain(awaited, gate, () -> decideNow(command, gate, onReply));
      return;
    }
    if (!decision.records().isEmpty()) {
      time.trace("decided {}", command);
      commit(log.size() + 1, encode(command, decision));
    }
    onReply.accept(decision.reply());
    if (!deferred.isEmpty() && !isCompleting) {
      isCompleting = true;
      HandoverGate next = HandoverGate.closed();
      drain(
          deferred,
          next,
          () -> {
            isCompleting = false;
            decideNow(new MetadataCommand.CompleteHandovers(), next, _ -> {});
          });
    }
  }

  private void drain(List<Handover> handovers, HandoverGate gate, Runnable then) {
    MetadataImage atStart = image;
    Set<Handover> drained = new HashSet<>();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    for (Handover handover : handovers) {
      Handover request = handover.withPartitions(image);
      Runnable onDrained =
          () -> {
            if (drained.add(handover) && drained.size() == handovers.size()) {
              ended.complete(null);
            }
          };
      cluster.network.send(
          SimulatedNetwork.QUORUM, handover.leader(), () -> drainOnLeader(request, onDrained));
    }
    time.after(2L * Drain.TIMEOUT_MS, () -> ended.complete(null));
    var _ =
        ended.thenRun(() -> {
          time.trace("drained {} of {}", drained.size(), handovers);
          gate.onDrained(atStart, handovers, drained);
          time.after(decisionDelayMs, then);
        });
  }

  private void drainOnLeader(Handover handover, Runnable onDrained) {
    SimulatedBroker.Incarnation leader = cluster.node(handover.leader()).running();
    if (leader != null) {
      leader.process.after(
          0,
          () -> {
            CompletableFuture<Boolean> result = leader.replicas.drains().drain(handover);
            var _ =
                result.thenAccept(isDrained -> {
                  if (isDrained) {
                    cluster.network.send(handover.leader(), SimulatedNetwork.QUORUM, onDrained);
                  }
                });
          });
    }
  }

  /** Only the dedicated controller simulates drains. */
  private Decision<?> decision(MetadataCommand<?> command, MetadataImage on) {
    Decision<?> decision = MetadataCore.decide(on, command, context);
    if (!decision.records().isEmpty()) {
      time.trace("decided {}", command);
    }
    return decision;
  }

  private byte[] encode(MetadataCommand<?> command, Decision<?> decision) {
    return MetadataRecordCodec.encode(
        cluster.bug.falsify(command, decision.records()), MetadataRecordCodec.NEWEST);
  }

  /** Records that a node has learned of a committed entry. The first index is 1. */
  private void commit(int index, byte[] data) {
    if (index <= log.size()) {
      if (!log.get(index - 1).data().equals(ByteBuffer.wrap(data))) {
        time.violate(
            "the committed metadata entry %d was replaced by %s",
            index, MetadataRecordCodec.decode(data));
      }
      return;
    }
    MetadataImage before = image;
    MetadataReplay.Applied applied =
        MetadataReplay.apply(image, index, MetadataRecordCodec.decode(data));
    log.add(new Committed(ByteBuffer.wrap(data), applied));
    image = applied.image();
    applied.delta().replicaSets().stream()
        .sorted()
        .forEach(id -> time.trace("  now {}", image.replicaSets().get(id)));
    MetadataInvariants.checkDuringHandovers(image);
    MetadataInvariants.checkOrder(before, image);
    cluster.checker.onDecided(before, image);
  }

  /** Receives the reply to a command, and the index that the requester must apply first. */
  private interface Responder {
    void respond(MetadataReply reply, int index);
  }

  /** The metadata service of one incarnation of a node. */
  final class Member implements MetadataService {
    private final int nodeId;
    private final SimulatedProcess process;
    private final @Nullable SimulatedVoter voter;
    private final List<MetadataListener> listeners = new ArrayList<>();

    /** The actions that wait for an entry to be applied, by its index. */
    private final TreeMap<Integer, List<Runnable>> awaiting = new TreeMap<>();

    private MetadataImage applied = MetadataImage.EMPTY;

    /** The number of entries that the voter has reported as committed. */
    private int committed;

    /**
     * @param isNew whether the node starts for the first time
     */
    Member(int nodeId, SimulatedProcess process, Path dataDirectory, boolean isNew) {
      this.nodeId = nodeId;
      this.process = process;
      if (cluster.settings.hasRaft()) {
        voter =
            new SimulatedVoter(
                cluster,
                nodeId,
                process,
                data -> {
                  commit(++committed, data);
                  int index = committed;
                  process.execute(() -> applyUpTo(index));
                });
        voter.start(dataDirectory, isNew);
      } else {
        voter = null;
        process.every(
            200,
            () -> {
              if (cluster.network.connects(SimulatedNetwork.QUORUM, nodeId)) {
                applyUpTo(log.size() - (time.chance(300) ? 1 : 0));
              }
            });
      }
    }

    @Nullable SimulatedVoter voter() {
      return voter;
    }

    private void applyUpTo(int index) {
      while (applied.appliedIndex() < index) {
        MetadataReplay.Applied next = log.get((int) applied.appliedIndex()).applied();
        listeners.forEach(listener -> listener.prepare(next.delta(), next.image()));
        applied = next.image();
        listeners.forEach(listener -> listener.onImage(next.delta(), next.image()));
      }
      while (!awaiting.isEmpty() && awaiting.firstKey() <= applied.appliedIndex()) {
        awaiting.pollFirstEntry().getValue().forEach(Runnable::run);
      }
    }

    @Override
    public MetadataImage image() {
      return applied;
    }

    @Override
    public void subscribe(MetadataListener listener) {
      listeners.add(listener);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
      CompletableFuture<R> response = new CompletableFuture<>();
      int leader = voter == null ? SimulatedNetwork.QUORUM : voter.leaderId();
      Responder responder =
          (reply, index) ->
              cluster.network.send(
                  leader,
                  nodeId,
                  () ->
                      process.after(
                          0,
                          () -> {
                            awaiting
                                .computeIfAbsent(index, _ -> new ArrayList<>())
                                .add(() -> response.complete((R) reply));
                            applyUpTo(voter == null ? index : 0);
                          }));
      boolean hasLeader = leader != HardState.NO_NODE && !isDown;
      process.after(
          hasLeader ? REQUEST_TIMEOUT_MS : 200,
          () -> response.completeExceptionally(new TimeoutException()));
      if (hasLeader && process.isAlive()) {
        cluster.network.send(
            nodeId,
            leader,
            () -> {
              if (voter == null) {
                decideNow(
                    command, HandoverGate.closed(), reply -> responder.respond(reply, log.size()));
              } else if (cluster.node(leader).running() != null) {
                cluster.node(leader).running().metadata.propose(command, responder);
              }
            });
      }
      return response;
    }

    /** Decides a command on this node if it leads the quorum. */
    private void propose(MetadataCommand<?> command, Responder responder) {
      SimulatedVoter own = requireNonNull(voter);
      process.after(
          0,
          () ->
              own.whenAllCommitted(() -> {
                int index = committed;
                Decision<?> decision =
                    decision(
                        command,
                        index == 0 ? MetadataImage.EMPTY : log.get(index - 1).applied().image());
                // A real quorum confirms its leadership before every reply, which restore points
                // rely on.
                if (decision.records().isEmpty()
                    && !(command instanceof MetadataCommand.ChangeTier)) {
                  responder.respond(decision.reply(), index);
                } else {
                  own.propose(
                      encode(command, decision),
                      () -> responder.respond(decision.reply(), index + 1));
                }
              }));
    }
  }
}
