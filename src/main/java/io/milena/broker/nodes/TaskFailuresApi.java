package io.milena.broker.nodes;

import io.milena.common.TaskFailures;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** TASK_FAILURES: lists the replicas and background tasks of this node that have failed. */
public final class TaskFailuresApi extends RpcHandler<Empty, TaskFailuresApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(
          PrivateApiKeys.TASK_FAILURES,
          "TASK_FAILURES",
          AccessLevel.CLIENT,
          Empty.class,
          Response.class);

  /** See {@link TaskFailures#current}. */
  public record Response(List<TaskFailures.Failure> failures) {}

  private final TaskFailures failures;

  public TaskFailuresApi(TaskFailures failures) {
    super(RPC);
    this.failures = failures;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedFuture(new Response(failures.current()));
  }
}
