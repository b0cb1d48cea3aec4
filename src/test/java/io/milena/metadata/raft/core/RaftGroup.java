package io.milena.metadata.raft.core;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.Envelope;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.ReadOutcome;
import io.milena.metadata.raft.Snapshot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** A Raft group with fault-free disks and a network that the test controls. */
final class RaftGroup {
  static final int POLL_TICKS = 50;

  private static final int TICKS_MAX = 1_000;

  private final Map<Integer, RaftCore> cores = new TreeMap<>();
  private final Map<Integer, DurableState> disks = new HashMap<>();
  private final Map<Integer, List<Entry>> applied = new HashMap<>();
  private final Map<Integer, List<ReadOutcome>> reads = new HashMap<>();
  private final Map<Integer, List<Snapshot>> installed = new HashMap<>();
  private final ArrayDeque<Sent> network = new ArrayDeque<>();
  private final List<Sent> history = new ArrayList<>();
  private final Set<Integer> cutOff = new HashSet<>();
  private final Set<Integer> deaf = new HashSet<>();

  private final Map<Integer, ArrayDeque<Write>> writes = new HashMap<>();
  private int writeTicks;

  /** The effects of a step that wait for their own write or an earlier one. */
  private static final class Write {
    final Effects effects;
    int remainingTicks;

    Write(Effects effects, int remainingTicks) {
      this.effects = effects;
      this.remainingTicks = remainingTicks;
    }
  }

  /** An in-flight message. */
  record Sent(int from, int to, Message message) {}

  static RaftGroup ofVoters(Integer... voters) {
    var group = new RaftGroup();
    for (int voter : voters) {
      group.add(config(voter), DurableState.initial(Membership.ofVoters(voters)));
    }
    return group;
  }

  static RaftConfig config(int nodeId) {
    return new RaftConfig(nodeId, 10, 2, 200, 2, 1_000, 16, 0, 4, 5, 2, POLL_TICKS);
  }

  void add(RaftConfig config, DurableState disk) {
    var core = new RaftCore(config, disk, config.nodeId());
    cores.put(config.nodeId(), core);
    disks.put(config.nodeId(), disk);
    writes.put(config.nodeId(), new ArrayDeque<>());
    applied.put(config.nodeId(), new ArrayList<>());
    reads.put(config.nodeId(), new ArrayList<>());
    installed.put(config.nodeId(), new ArrayList<>());
    carryOut(config.nodeId(), core.start());
  }

  void restart(int nodeId, DurableState disk) {
    add(config(nodeId), disk);
  }

  /** Stops a server, which keeps its disk. */
  void stop(int nodeId) {
    cores.remove(nodeId);
  }

  /** Ticks all running servers, and delivers their messages after each tick. */
  void run(int ticks) {
    for (int i = 0; i < ticks; i++) {
      cores.keySet().forEach(nodeId -> tick(nodeId, 1));
      deliverAll();
    }
  }

  /** Returns the running servers that consider themselves the leader. */
  List<Integer> leaders() {
    return cores.values().stream().filter(RaftCore::isLeader).map(RaftCore::nodeId).toList();
  }

  RaftCore core(int nodeId) {
    return cores.get(nodeId);
  }

  DurableState disk(int nodeId) {
    return disks.get(nodeId);
  }

  /** Steps, makes the effects durable and puts messages on the network. */
  Effects step(int nodeId, Input input) {
    Effects effects = cores.get(nodeId).step(input);
    carryOut(nodeId, effects);
    return effects;
  }

  void tick(int nodeId, int count) {
    for (int i = 0; i < count; i++) {
      writes.get(nodeId).forEach(write -> write.remainingTicks--);
      step(nodeId, new Input.Tick());
    }
  }

  /** Sets the number of ticks that each later write takes. Messages wait for earlier writes. */
  void setWriteTicks(int ticks) {
    writeTicks = ticks;
  }

  /** Ticks one server and delivers until it leads. */
  void elect(int nodeId) {
    for (int i = 0; i < TICKS_MAX && !core(nodeId).isLeader(); i++) {
      for (int other : cores.keySet()) {
        // The others hear nothing either, but are slower to act on it.
        if (other != nodeId && i % 3 == 0 && !core(other).isLeader()) {
          step(other, new Input.Tick());
        }
      }
      tick(nodeId, 1);
      deliverAll();
    }
    if (!core(nodeId).isLeader()) {
      throw new AssertionError("Node " + nodeId + " does not win: " + core(nodeId).status());
    }
  }

  /**
   * Delivers all messages, including those sent in response, except to and from partitioned
   * servers.
   */
  void deliverAll() {
    deliverUntil(() -> false);
  }

  /** Ticks and delivers, and stops directly after the message that makes the condition true. */
  void runUntil(BooleanSupplier condition) {
    for (int i = 0; !condition.getAsBoolean(); i++) {
      if (i == TICKS_MAX) {
        throw new AssertionError("The condition does not become true");
      }
      cores.keySet().forEach(nodeId -> tick(nodeId, 1));
      deliverUntil(condition);
    }
  }

  private void deliverUntil(BooleanSupplier condition) {
    while (!network.isEmpty() && !condition.getAsBoolean()) {
      Sent sent = network.removeFirst();
      boolean isThrough =
          !cutOff.contains(sent.from())
              && !cutOff.contains(sent.to())
              && !deaf.contains(sent.to())
              && cores.containsKey(sent.to());
      if (isThrough) {
        step(
            sent.to(),
            new Input.Receive(
                sent.from(), disk(sent.from()).hardState().historyId(), sent.message()));
      }
    }
  }

  /** Removes and returns all in-flight messages. */
  List<Sent> drain() {
    var all = List.copyOf(network);
    network.clear();
    return all;
  }

  void cutOff(Integer... nodeIds) {
    cutOff.addAll(Arrays.asList(nodeIds));
  }

  /** Creates a one-way partition in which the server can send messages but not receive them. */
  void dropInbound(int nodeId) {
    deaf.add(nodeId);
  }

  void heal() {
    cutOff.clear();
    deaf.clear();
  }

  Effects propose(int nodeId, int value) {
    return step(nodeId, new Input.Propose(value, new byte[] {(byte) value}));
  }

  /** Values of the commands that a server has applied. */
  List<Integer> applied(int nodeId) {
    return applied.get(nodeId).stream()
        .filter(entry -> entry.payload() instanceof EntryPayload.Command)
        .map(entry -> (int) ((EntryPayload.Command) entry.payload()).data()[0])
        .toList();
  }

  List<ReadOutcome> reads(int nodeId) {
    return reads.get(nodeId);
  }

  List<Snapshot> installed(int nodeId) {
    return installed.get(nodeId);
  }

  /** Returns all messages of the given type that have been sent. */
  <M extends Message> List<M> sent(Class<M> kind) {
    return history.stream().map(Sent::message).filter(kind::isInstance).map(kind::cast).toList();
  }

  void forgetHistory() {
    history.clear();
  }

  private void carryOut(int nodeId, Effects effects) {
    cores.get(nodeId).checkInvariants();
    send(nodeId, effects, false);
    ArrayDeque<Write> pending = writes.get(nodeId);
    pending.addLast(new Write(effects, effects.persist().isEmpty() ? 0 : writeTicks));
    while (!pending.isEmpty() && pending.getFirst().remainingTicks <= 0) {
      complete(nodeId, pending.removeFirst().effects);
    }
  }

  private void send(int nodeId, Effects effects, boolean waitsForDisk) {
    for (Envelope envelope : effects.messages()) {
      if (envelope.waitsForDisk() == waitsForDisk) {
        var sent = new Sent(nodeId, envelope.to(), envelope.message());
        network.addLast(sent);
        history.add(sent);
      }
    }
  }

  private void complete(int nodeId, Effects effects) {
    disks.get(nodeId).replay(effects.persist());
    send(nodeId, effects, true);
    effects.install().ifPresent(snapshot -> installed.get(nodeId).add(snapshot));
    applied.get(nodeId).addAll(effects.apply());
    reads.get(nodeId).addAll(effects.reads());
    if (!effects.persist().isEmpty()) {
      step(nodeId, new Input.Persisted(effects.persist().sequence()));
    }
  }
}
