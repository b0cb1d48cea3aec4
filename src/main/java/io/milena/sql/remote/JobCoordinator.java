package io.milena.sql.remote;

import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.operators.coordination.CoordinationRequest;
import org.apache.flink.runtime.operators.coordination.CoordinationRequestHandler;
import org.apache.flink.runtime.operators.coordination.CoordinationResponse;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.runtime.operators.coordination.OperatorEvent;
import org.apache.flink.streaming.api.graph.StreamingJobGraphGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the latest message of each process of a job in the job manager, where both the server and
 * the task managers can reach it. It has no state in checkpoints. Flink calls it on one thread.
 */
final class JobCoordinator implements OperatorCoordinator, CoordinationRequestHandler {

  /** The coordinator belongs to the writer, which has no other one and only one task. */
  static final OperatorID ID = StreamingJobGraphGenerator.generateOperatorID(JobPlanner.WRITER_UID);

  /** The part of the job graph from which Flink creates the coordinator. */
  record Factory(JobContext.Spec spec, Messages.Orders orders) implements Provider {
    @Override
    public OperatorID getOperatorId() {
      return ID;
    }

    @Override
    public OperatorCoordinator create(Context context) {
      JobLogin.offer(spec.id(), orders.token());
      return new JobCoordinator(
          spec, new Messages.Orders(JobLogin.token(spec.id()), orders.awaited(), Map.of()));
    }
  }

  private final JobContext.Spec spec;
  private final Map<UUID, Messages.Note> notes = new HashMap<>();
  private Messages.Orders orders;
  private UUID attempt = UUID.randomUUID();
  private @Nullable String failure;

  private JobCoordinator(JobContext.Spec spec, Messages.Orders orders) {
    this.spec = spec;
    this.orders = orders;
  }

  @Override
  public CompletableFuture<CoordinationResponse> handleCoordinationRequest(
      CoordinationRequest received) {
    if (!(received instanceof Messages.Request request && request.jobId().equals(spec.id()))) {
      return CompletableFuture.failedFuture(new IOException("The request is for another job."));
    }
    switch (request) {
      case Messages.Join _ -> {}
      case Messages.Post post -> {
        if (post.attempt().equals(attempt)) {
          notes.put(post.process(), post.note());
        }
      }
      case Messages.Order order -> {
        orders = order.orders();
        JobLogin.replace(spec.id(), orders.token());
      }
    }
    try {
      return CompletableFuture.completedFuture(
          new Messages.Board(
                  attempt, failure, orders, notes, request instanceof Messages.Join ? spec : null)
              .toResponse());
    } catch (IOException unserializable) {
      return CompletableFuture.failedFuture(unserializable);
    }
  }

  /** All tasks restart together, because all of them feed the writer. */
  @Override
  public void subtaskReset(int subtask, long checkpointId) {
    attempt = UUID.randomUUID();
    notes.clear();
  }

  @Override
  public void resetToCheckpoint(long checkpointId, byte @Nullable [] state) {
    subtaskReset(0, checkpointId);
  }

  @Override
  public void executionAttemptFailed(int subtask, int number, @Nullable Throwable reason) {
    failure = reason == null ? null : StatementException.describe(reason);
  }

  @Override
  public void checkpointCoordinator(long checkpointId, CompletableFuture<byte[]> state) {
    state.complete(new byte[0]);
  }

  @Override
  public void start() {}

  @Override
  public void executionAttemptReady(int subtask, int number, SubtaskGateway gateway) {}

  @Override
  public void handleEventFromOperator(int subtask, int number, OperatorEvent event) {}

  @Override
  public void notifyCheckpointComplete(long checkpointId) {}

  @Override
  public void close() {}
}
