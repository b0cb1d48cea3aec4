package io.milena.replication.actor.replica;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.StateAccount;
import io.milena.common.budget.TestMemory;
import io.milena.replication.IsrListener;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/** A supervisor that only records the state of a replica whenever its actor requests something. */
public final class RecordingSupervisor implements ReplicaActor.Supervisor {

  final Queue<ReplicaLifecycle> reopened = new ConcurrentLinkedQueue<>();
  final Queue<ReplicaLifecycle> reported = new ConcurrentLinkedQueue<>();

  final NodeMemory memory = TestMemory.ofNode();
  final StateAccount producers = memory.openState("producers");
  final TaskFailures failures = new TaskFailures(Clock.system());

  /** Returns the environment of the actors of node 1, which run their I/O on an executor. */
  public ReplicaActor.Environment environment(Executor io) {
    return environment(io, actor -> actor);
  }

  /** Like {@link #environment(Executor)}, with a replacement for Akka Persistence. */
  public ReplicaActor.Environment environment(
      Executor io, UnaryOperator<Behavior<ReplicaCommand>> persistence) {
    return new ReplicaActor.Environment(
        1,
        Clock.system(),
        io,
        _ -> io,
        () -> io,
        () -> {},
        new DiskSpace(() -> CompletableFuture.completedStage(null), Clock.system()),
        this,
        failures,
        producers,
        _ -> IsrListener.NONE,
        persistence,
        (_, _) -> {});
  }

  @Override
  public void open(ReplicaHandle replica) {}

  @Override
  public void reopen(ReplicaHandle replica) {
    reopened.add(replica.state());
  }

  @Override
  public void report(ReplicaHandle replica) {
    reported.add(replica.state());
  }

  @Override
  public long onFailure(ReplicaHandle replica, Throwable cause, String remedy) {
    return 60_000;
  }

  @Override
  public void onServing(ReplicaHandle replica) {}

  /** Puts a replica that has no actor into service. */
  public static void serve(ReplicaHandle replica) {
    replica.state(new ReplicaLifecycle.Serving());
  }

  /** Puts a replica into service, with a probe as its actor. */
  public static void serve(ReplicaHandle replica, ActorRef<ReplicaCommand> probe) {
    replica.mailbox().attach(probe);
    serve(replica);
  }

  /** Closes a replica that has no actor. */
  public static void close(ReplicaHandle replica) {
    replica.state(new ReplicaLifecycle.Closed());
  }
}
