package io.milena.metadata.raft.core;

import io.milena.metadata.actor.SimulatedStorage;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Envelope;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.RaftConfig;
import java.util.ArrayDeque;
import java.util.Optional;

/**
 * A simulated Raft server that stores its state in the real journal files. It carries out effects
 * in order, one flush at a time, and holds back messages until the state before them is durable.
 * The simulation that hosts it supplies the time, the network and the state machine.
 */
public final class SimulatedServer {

  /** The simulation around one server. */
  public interface Host {
    /** Receives the effects of each step at once, and applies them to the state machine. */
    void onStep(RaftCore core, Effects effects);

    /** Sends a message, which the receiving server is stepped with. */
    void send(int to, Input.Receive message);

    /** Calls {@link #flushed} later, unless the server crashes first. */
    void scheduleFlush();

    /** Observes the state that was read from the disk, and returns the state to start with. */
    default DurableState beforeStart(DurableState state) {
      return state;
    }

    /** Observes a change before it is written, and returns the change to write. */
    default Persist beforeWrite(Persist persist) {
      return persist;
    }

    /** Observes that the effects of a step and of all earlier ones are durable. */
    default void onDurable(Effects effects) {}
  }

  private record Running(RaftCore core, SimulatedStorage storage) {}

  private final Host host;
  private final RaftConfig config;
  private final ArrayDeque<Effects> todo = new ArrayDeque<>();
  private Optional<Running> process = Optional.empty();
  private boolean isFlushing;

  public SimulatedServer(Host host, RaftConfig config) {
    this.host = host;
    this.config = config;
  }

  /** Returns the state machine of the server, or empty while the server is down. */
  public Optional<RaftCore> core() {
    return process.map(Running::core);
  }

  /** Returns whether a change is not durable yet. */
  public boolean isFlushing() {
    return isFlushing;
  }

  /** Starts a process on storage that was just opened. */
  public void start(SimulatedStorage storage, long seed) {
    var core = new RaftCore(config, host.beforeStart(storage.startingState()), seed);
    process = Optional.of(new Running(core, storage));
    carryOut(core, core.start());
  }

  /**
   * Ends the process. The caller must then notify the disk that its process was killed or that it
   * lost power.
   *
   * @param completesWrite whether the write in progress, if any, reaches the disk
   */
  public void crash(boolean completesWrite) {
    try {
      if (isFlushing && completesWrite) {
        write(todo.getFirst());
      }
    } finally {
      todo.clear();
      isFlushing = false;
      process = Optional.empty();
    }
  }

  /** Steps the server with an input, or drops the input if the server is down. */
  public void step(Input input) {
    core().ifPresent(running -> carryOut(running, running.step(input)));
  }

  /** Completes the flush that is in progress. */
  public void flushed() {
    Effects done = todo.removeFirst();
    write(done);
    isFlushing = false;
    finish(done);
    step(new Input.Persisted(done.persist().sequence()));
    proceed();
  }

  private void carryOut(RaftCore running, Effects effects) {
    todo.addLast(effects);
    host.onStep(running, effects);
    send(effects, false);
    proceed();
  }

  private void proceed() {
    while (!isFlushing && !todo.isEmpty()) {
      if (todo.getFirst().persist().isEmpty()) {
        finish(todo.removeFirst());
      } else {
        isFlushing = true;
        host.scheduleFlush();
      }
    }
  }

  private void finish(Effects done) {
    host.onDurable(done);
    send(done, true);
  }

  private void send(Effects effects, boolean waitsForDisk) {
    for (Envelope envelope : effects.messages()) {
      if (envelope.waitsForDisk() != waitsForDisk) {
        continue;
      }
      host.send(
          envelope.to(),
          new Input.Receive(config.nodeId(), core().orElseThrow().historyId(), envelope.message()));
    }
  }

  private void write(Effects effects) {
    process.orElseThrow().storage().persist(host.beforeWrite(effects.persist()));
  }
}
