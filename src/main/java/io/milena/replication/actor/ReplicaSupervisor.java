package io.milena.replication.actor;

import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.replication.actor.replica.ReplicaActor;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The parent of a node's replica actors, which also schedules their periodic maintenance. {@link
 * ReplicaActors} creates it, and requests the actors to start.
 */
final class ReplicaSupervisor extends AbstractOnMessageBehavior<ReplicaSupervisor.Command> {

  /** The dispatcher of the replica actors; see {@code CarrierExecutorConfigurator}. */
  static final String DISPATCHER = "milena.replica-dispatcher";

  private static final Props ON_DISPATCHER = DispatcherSelector.fromConfig(DISPATCHER);

  sealed interface Command {}

  /** Starts the actor of a replica, which then has its log opened. */
  record Start(ReplicaHandle handle) implements Command {}

  /** A timer message for a maintenance task. */
  enum MaintenanceTask implements Command {
    MAINTAIN,
    CHECKPOINT_HIGH_WATERMARKS,
    CHECKPOINT_RECOVERY_POINTS
  }

  private final ReplicaMaintenance maintenance;
  private final ReplicaActor.Environment environment;
  private final Set<MaintenanceTask> pending = ConcurrentHashMap.newKeySet();
  private long started;

  static Behavior<Command> create(
      ReplicaMaintenance maintenance,
      ReplicaContext.Intervals intervals,
      ReplicaActor.Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(
            timers -> new ReplicaSupervisor(context, timers, maintenance, intervals, environment)));
  }

  private ReplicaSupervisor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      ReplicaMaintenance maintenance,
      ReplicaContext.Intervals intervals,
      ReplicaActor.Environment environment) {
    super(context);
    this.maintenance = maintenance;
    this.environment = environment;
    every(timers, MaintenanceTask.MAINTAIN, intervals.maintain());
    every(timers, MaintenanceTask.CHECKPOINT_HIGH_WATERMARKS, intervals.highWatermarkCheckpoint());
    every(timers, MaintenanceTask.CHECKPOINT_RECOVERY_POINTS, intervals.recoveryPointCheckpoint());
  }

  private static void every(
      TimerScheduler<Command> timers, MaintenanceTask task, Duration interval) {
    timers.startTimerWithFixedDelay(task, task, interval);
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case Start start -> onStart(start);
      case MaintenanceTask task -> onMaintenanceTask(task);
    }
    return this;
  }

  private void onStart(Start start) {
    ReplicaHandle handle = start.handle();
    started++;
    // The actor handles its own failures. A supervision strategy would cost 0.2 KiB each.
    var _ =
        getContext()
            .spawn(
                ReplicaActor.create(handle, environment),
                handle.partition() + "-" + started,
                ON_DISPATCHER);
  }

  private void onMaintenanceTask(MaintenanceTask task) {
    switch (task) {
      case MAINTAIN -> {
        maintenance.maintain();
        runUnlessPending(task, maintenance::countQuarantined);
      }
      case CHECKPOINT_HIGH_WATERMARKS ->
          runUnlessPending(task, maintenance::checkpointHighWatermarks);
      case CHECKPOINT_RECOVERY_POINTS ->
          runUnlessPending(task, maintenance::checkpointRecoveryPoints);
    }
  }

  /**
   * An interval that is shorter than its task would otherwise fill the queue of the I/O threads.
   */
  private void runUnlessPending(MaintenanceTask task, Runnable work) {
    if (pending.add(task)) {
      environment
          .io()
          .execute(() -> {
            try {
              work.run();
            } finally {
              pending.remove(task);
            }
          });
    }
  }
}
