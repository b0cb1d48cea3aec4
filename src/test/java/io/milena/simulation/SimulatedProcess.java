package io.milena.simulation;

import akka.actor.testkit.typed.Effect;
import akka.actor.testkit.typed.javadsl.BehaviorTestKit;
import akka.actor.testkit.typed.javadsl.TestInbox;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.ReplicaThreads;
import io.milena.replication.actor.replica.SimulatedPersistence;
import io.milena.storage.journal.JournalThreads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The threads, the actor system and the clock of one incarnation of a node. Every task and every
 * actor message becomes an event of the {@link Timeline} after a random delay, so a seed decides
 * how they interleave. The actors run in Akka's synchronous test kit.
 */
public final class SimulatedProcess implements Clock, LocalReplicas.Spawner {

  /** The wall-clock time at which every simulation begins. */
  static final long EPOCH_MS = 1_800_000_000_000L;

  private static final int BLOCKED_MS_MAX = 60_000;

  final Timeline time;
  private final Actors system;
  private final String name;
  private final MemoryDisk disk;
  private final Runnable onCrash;
  private final List<Actor<?>> actors = new ArrayList<>();

  /** The tasks that have been passed to an executor, in that order. */
  private final Set<Task> ready = new LinkedHashSet<>();

  private long pausedUntilMs;
  private boolean isKilled;

  /**
   * @param onCrash runs when the disk has reached the point set by {@link MemoryDisk#crashAfter}
   */
  SimulatedProcess(Timeline time, Actors system, String name, MemoryDisk disk, Runnable onCrash) {
    this.time = time;
    this.system = system;
    this.name = name;
    this.disk = disk;
    this.onCrash = onCrash;
  }

  public boolean isAlive() {
    return !isKilled && !disk.hasCrashed();
  }

  boolean isRunning() {
    return isAlive() && pausedUntilMs <= time.nowMs();
  }

  void kill() {
    isKilled = true;
  }

  void pause(int millis) {
    pausedUntilMs = time.nowMs() + millis;
  }

  /** Schedules an action, which runs late if the process is paused, and never if it has ended. */
  public void after(long delayMs, Runnable action) {
    time.after(
        delayMs,
        () -> {
          if (isRunning()) {
            run(action);
          } else if (isAlive()) {
            after(pausedUntilMs - time.nowMs(), action);
          }
        });
  }

  /** Repeats an action at random intervals of up to the given length. */
  void every(int intervalMsMax, Runnable action) {
    after(
        1 + time.random.nextInt(intervalMsMax),
        () -> {
          action.run();
          every(intervalMsMax, action);
        });
  }

  /** Runs an action on one of this process's threads now. */
  void run(Runnable action) {
    try {
      LogTrace.within(this, action);
    } catch (RuntimeException | Error failure) {
      if (isAlive()) {
        throw failure;
      }
    }
    if (isAlive()) {
      for (int i = 0; i < actors.size(); i++) {
        actors.get(i).schedule();
      }
    } else if (!isKilled) {
      onCrash.run();
    }
  }

  public int latencyMs() {
    return time.chance(30) ? time.random.nextInt(300) : time.random.nextInt(3);
  }

  // ---- threads

  ReplicaThreads threads() {
    return new ReplicaThreads(
        this::execute,
        this::execute,
        () -> this::execute,
        new JournalThreads(this::execute, this::execute, this),
        this::executeRepair,
        this::execute);
  }

  /** A repair waits for actors. One that is blocked on its disk is further down on this stack. */
  private void executeRepair(Runnable repair) {
    execute(() -> {
      if (actors.stream().anyMatch(actor -> actor.isBusy)) {
        after(100, () -> executeRepair(repair));
      } else {
        repair.run();
      }
    });
  }

  public void execute(Runnable action) {
    Task task = new Task(action);
    ready.add(task);
    after(latencyMs(), task::run);
  }

  private final class Task {
    private final Runnable action;

    Task(Runnable action) {
      this.action = action;
    }

    void run() {
      if (ready.remove(this)) {
        action.run();
      }
    }
  }

  @Override
  public long wallClockMs() {
    return EPOCH_MS + time.nowMs();
  }

  @Override
  public long monotonicNanos() {
    return TimeUnit.MILLISECONDS.toNanos(time.nowMs());
  }

  @Override
  public Executor delayed(long delayMs, Executor executor) {
    return task -> after(delayMs, () -> executor.execute(task));
  }

  @Override
  public Executor delayed(long delayMs) {
    return delayed(delayMs, this::execute);
  }

  @Override
  public <T> T await(Future<T> future) throws InterruptedException, ExecutionException {
    long deadlineMs = time.nowMs() + BLOCKED_MS_MAX;
    while (!future.isDone()) {
      if (!isAlive()) {
        throw new ExecutionException(new IOException(this + " has ended"));
      }
      Optional<Actor<?>> busy = actors.stream().filter(Actor::canRun).findFirst();
      if (busy.isPresent()) {
        busy.get().runOne();
      } else if (!ready.isEmpty()) {
        ready.iterator().next().run();
      } else {
        time.blockWhile(() -> !future.isDone() && isAlive() && time.nowMs() < deadlineMs);
        if (!future.isDone() && isAlive()) {
          time.violate("a thread of %s blocks forever", this);
          throw new AssertionError("the run has failed");
        }
      }
    }
    return future.get();
  }

  // ---- actors

  @Override
  public <T> ActorRef<T> spawn(Behavior<T> behavior, String actorName) {
    BehaviorTestKit<T> kit = system.spawn(behavior);
    adopt(kit);
    return kit.getRef();
  }

  @Override
  public <T> Behavior<T> persistent(Behavior<T> actor) {
    return SimulatedPersistence.run(actor, disk.root().getFileSystem(), this::execute);
  }

  /** The actor system of a simulation. Its processes share it, because creating one is slow. */
  static final class Actors {
    private final BehaviorTestKit<Behavior<?>> guardian =
        BehaviorTestKit.create(
            Behaviors.receive((context, behavior) -> {
              var _ = context.spawnAnonymous(behavior);
              return Behaviors.same();
            }));

    @SuppressWarnings("unchecked")
    private <T> BehaviorTestKit<T> spawn(Behavior<T> behavior) {
      guardian.run(behavior);
      return guardian.childTestKit(((Effect.SpawnedAnonymous<T>) guardian.getEffect()).ref());
    }
  }

  private <T> void adopt(BehaviorTestKit<T> kit) {
    Actor<T> actor = new Actor<>(kit);
    actors.add(actor);
    actor.applyEffects();
  }

  private final class Actor<T> {
    private final BehaviorTestKit<T> kit;
    private final TestInbox<T> inbox;
    private final Map<Object, Effect.TimerScheduled<?>> timers = new HashMap<>();
    private final List<Runnable> watchers = new ArrayList<>();
    private boolean isScheduled;
    private boolean isBusy;

    Actor(BehaviorTestKit<T> kit) {
      this.kit = kit;
      this.inbox = kit.selfInbox();
    }

    boolean canRun() {
      return !isBusy && inbox.hasMessages() && kit.isAlive();
    }

    void schedule() {
      if (!isScheduled && canRun()) {
        isScheduled = true;
        after(
            latencyMs(),
            () -> {
              isScheduled = false;
              while (canRun() && isAlive()) {
                runOne();
              }
            });
      }
    }

    void runOne() {
      isBusy = true;
      kit.runOne();
      isBusy = false;
      applyEffects();
      if (!kit.isAlive()) {
        watchers.forEach(Runnable::run);
      }
    }

    @SuppressWarnings("unchecked")
    private void watch(Effect.WatchedWith<?, ?> watch) {
      Runnable notify = () -> kit.getRef().tell((T) watch.message());
      actors.stream()
          .filter(actor -> actor.kit.isAlive() && actor.kit.getRef().equals(watch.other()))
          .findFirst()
          .ifPresentOrElse(actor -> actor.watchers.add(notify), notify);
    }

    void applyEffects() {
      while (kit.hasEffects()) {
        switch (kit.getEffect()) {
          case Effect.Spawned<?> child -> adopt(kit.childTestKit(child.ref()));
          case Effect.SpawnedAnonymous<?> child -> adopt(kit.childTestKit(child.ref()));
          case Effect.WatchedWith<?, ?> watch -> watch(watch);
          case Effect.TimerScheduled<?> timer -> {
            timers.put(timer.key(), timer);
            start(timer);
          }
          case Effect.TimerCancelled timer -> timers.remove(timer.key());
          default -> {}
        }
      }
    }

    @SuppressWarnings("ReferenceEquality") // A timer that was started again can be equal.
    private void start(Effect.TimerScheduled<?> timer) {
      after(
          timer.duration().toMillis(),
          () -> {
            if (timers.get(timer.key()) == timer && kit.isAlive()) {
              timer.send().apply();
              if (!timer.mode().toString().equals("SingleMode")) {
                start(timer);
              }
            }
          });
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
