package io.milena.metadata.membership;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.core.RaftCore;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Runs the real Raft, metadata, liveness and rejoining rules of several nodes in virtual time, with
 * the default timeouts. A message takes up to one tick.
 */
final class SimulatedQuorum {

  static final int TICK_MS = 50;
  static final int SESSION_TIMEOUT_MS = 3_600;
  static final int ISOLATION_TIMEOUT_MS = 4_000;

  private static final long TICK_NANOS = TICK_MS * 1_000_000L;

  /** The state of a node's process, network and disk. */
  enum Fault {
    NONE,
    PAUSED,
    CANNOT_RECEIVE,
    CANNOT_SEND,
    /** The connection for large messages is broken, whereas heartbeats arrive. */
    RECEIVES_NO_ENTRIES,
    DISK_STALLED
  }

  private record InFlight(long dueMs, int from, Message message) {}

  final List<Node> nodes = new ArrayList<>();

  /** The IDs of the nodes that were fenced, in the order of the log. */
  final List<Integer> fencings = new ArrayList<>();

  /** Whether every vote request is denied, as after a split vote. */
  boolean splitsVotes;

  private final SplittableRandom random;
  private final List<MetadataCommand<?>> commands = new ArrayList<>();
  private long newestIndex;
  private MetadataImage newest;
  private long nowMs;

  SimulatedQuorum(int size, long seed) {
    random = new SplittableRandom(seed);
    Membership voters =
        Membership.ofVoters(IntStream.range(0, size).boxed().toArray(Integer[]::new));
    for (int id = 0; id < size; id++) {
      nodes.add(new Node(id, voters));
    }
    newest = nodes.getFirst().metadata.image();
    nodes.forEach(node -> node.carryOut(node.raft.start()));
  }

  /** Returns whether a node is fenced in the newest committed image. */
  boolean isFenced(Node node) {
    return newest.nodes().get(node.id).fenced();
  }

  /** Returns the index of the last committed command. */
  long committedIndex() {
    return newestIndex;
  }

  /** Returns the highest epoch. */
  int epoch() {
    return nodes.stream().mapToInt(node -> node.raft.epoch()).max().orElseThrow();
  }

  /** Returns the leader of the highest epoch. */
  Optional<Node> leader() {
    return nodes.stream()
        .filter(node -> node.raft.isLeader())
        .max((one, other) -> Integer.compare(one.raft.epoch(), other.raft.epoch()));
  }

  /**
   * Advances the time.
   *
   * @param changeOneIn the mean number of ticks between unrelated metadata changes; 0 for none
   */
  void run(int millis, int changeOneIn) {
    for (long endMs = nowMs + millis; nowMs < endMs; ) {
      nowMs += TICK_MS;
      nodes.forEach(Node::tick);
      if (changeOneIn > 0 && random.nextInt(changeOneIn) == 0) {
        leader()
            .filter(leader -> leader.fault != Fault.PAUSED)
            .ifPresent(leader ->
                leader.propose(
                    new MetadataCommand.AllocateProducerIds(
                        leader.id, newest.nodes().get(leader.id).nodeEpoch())));
      }
    }
  }

  /** A node with its member of the quorum. */
  final class Node {
    final int id;
    Fault fault = Fault.NONE;

    /** The longest time of a flush. Some are up to a tenth shorter, so that nodes drift apart. */
    int flushMs;

    private final MetadataFixture metadata;
    private final RaftCore raft;
    private final NodeLiveness liveness;
    private final Rejoin rejoin;
    private final ArrayDeque<InFlight> inbox = new ArrayDeque<>();
    private final ArrayDeque<Effects> unwritten = new ArrayDeque<>();

    /** The effects whose state is being written together. */
    private final ArrayDeque<Effects> writing = new ArrayDeque<>();

    private int flushesLeft;
    private long flushEndMs;
    private int ledEpoch;
    private long contactMs;
    private long appliedIndex;

    Node(int id, Membership voters) {
      this.id = id;
      metadata = MetadataFixture.withNodes(voters.voters().size());
      raft = new RaftCore(RaftConfig.defaults(id), DurableState.initial(voters), random.nextLong());
      liveness = new NodeLiveness(id, SESSION_TIMEOUT_MS * 1_000_000L, TICK_NANOS);
      rejoin = new Rejoin(id, metadata.image().nodes().get(id).incarnation());
    }

    /** Returns whether this node would lead partitions, according to what it knows. */
    boolean believesItIsLive() {
      return nowMs - contactMs <= ISOLATION_TIMEOUT_MS && metadata.image().canLead(id);
    }

    private void tick() {
      if (fault == Fault.PAUSED) {
        return;
      }
      write();
      carryOut(raft.step(new Input.Tick()));
      if (!raft.isDiskStalled()) {
        liveness.advanceClock(TICK_NANOS);
      }
      while (!inbox.isEmpty() && inbox.peekFirst().dueMs() <= nowMs) {
        receive(inbox.removeFirst());
      }
      if (raft.isLeaderUpToDate()) {
        liveness
            .fenceDecisions(metadata.image(), raft)
            .forEach(decision -> propose(decision.command()));
      }
      rejoin();
    }

    private void receive(InFlight received) {
      Effects effects = raft.step(new Input.Receive(received.from(), received.message()));
      if (liveness.onMessage(received.from(), received.message(), raft)) {
        renewContact();
      }
      carryOut(effects);
    }

    private void renewContact() {
      contactMs = nowMs - (long) raft.ticksSinceQuorumContact() * TICK_MS;
    }

    /** The status and the command bypass the disk, but need a network that works both ways. */
    private void rejoin() {
      if (rejoin.next(metadata.image(), false) != Rejoin.Wait.CATCHING_UP
          || fault == Fault.CANNOT_RECEIVE
          || fault == Fault.CANNOT_SEND
          || raft.leaderId() < 0) {
        return;
      }
      Node leader = nodes.get(raft.leaderId());
      if (leader.fault == Fault.NONE
          && rejoin.next(metadata.image(), rejoin.isCaughtUp(leader.raft.status(), appliedIndex))
              instanceof Rejoin.Unfence(var command)) {
        leader.propose(command);
      }
    }

    private void propose(MetadataCommand<?> command) {
      commands.add(command);
      carryOut(
          raft.step(
              new Input.Propose(0, ByteBuffer.allocate(4).putInt(commands.size() - 1).array())));
    }

    private void carryOut(Effects effects) {
      effects.apply().forEach(this::apply);
      if (raft.isLeader()) {
        renewContact();
        if (ledEpoch != raft.epoch()) {
          ledEpoch = raft.epoch();
          liveness.becomeLeader();
        }
      }
      send(effects, false);
      unwritten.addLast(effects);
      write();
    }

    /** Writes as a node does: in batches, first to the journal and then to the marker. */
    private void write() {
      while (true) {
        while (writing.isEmpty()
            && !unwritten.isEmpty()
            && unwritten.peekFirst().persist().isEmpty()) {
          send(unwritten.removeFirst(), true);
        }
        if (writing.isEmpty() && !unwritten.isEmpty()) {
          writing.addAll(unwritten);
          unwritten.clear();
          flushesLeft = writing.stream().anyMatch(each -> each.persist().changesJournal()) ? 2 : 1;
          startFlush();
        }
        if (writing.isEmpty() || fault == Fault.DISK_STALLED || nowMs < flushEndMs) {
          return;
        }
        if (--flushesLeft > 0) {
          startFlush();
          var _ = raft.step(new Input.Flushed());
          continue;
        }
        long sequence =
            writing.stream().mapToLong(each -> each.persist().sequence()).max().orElseThrow();
        writing.forEach(each -> send(each, true));
        writing.clear();
        carryOut(raft.step(new Input.Persisted(sequence)));
      }
    }

    private void startFlush() {
      flushEndMs =
          flushMs == 0 ? 0 : nowMs + flushMs - random.nextInt(2) * random.nextInt(flushMs / 10);
    }

    private void send(Effects effects, boolean waitsForDisk) {
      effects.messages().stream()
          .filter(envelope -> envelope.waitsForDisk() == waitsForDisk)
          .forEach(envelope -> send(nodes.get(envelope.to()), envelope.message()));
    }

    private void send(Node to, Message sent) {
      Message message =
          splitsVotes && sent instanceof Message.VoteResponse
              ? new Message.VoteResponse(sent.epoch(), false)
              : sent;
      boolean hasEntries =
          message instanceof Message.AppendRequest request && !request.entries().isEmpty();
      if (fault != Fault.CANNOT_SEND
          && to.fault != Fault.CANNOT_RECEIVE
          && !(to.fault == Fault.RECEIVES_NO_ENTRIES && hasEntries)) {
        to.inbox.addLast(new InFlight(nowMs + random.nextInt(TICK_MS + 1), id, message));
      }
    }

    private void apply(Entry entry) {
      appliedIndex = entry.index();
      if (!(entry.payload() instanceof EntryPayload.Command payload)) {
        return;
      }
      MetadataCommand<?> command = commands.get(ByteBuffer.wrap(payload.data()).getInt());
      var _ = metadata.submit(command);
      liveness.observe(metadata.image());
      if (entry.index() > newestIndex) {
        if (command instanceof MetadataCommand.FenceNode fence && newest.canLead(fence.nodeId())) {
          fencings.add(fence.nodeId());
        }
        newestIndex = entry.index();
        newest = metadata.image();
      }
    }
  }
}
