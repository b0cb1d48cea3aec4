package io.milena.broker.balance;

import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.image.NodeMode;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Handles BALANCE, through which the CLI calls the {@link BalanceOperations} of any node. */
public final class BalanceApi extends RpcHandler<BalanceApi.Request, BalanceApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(PrivateApiKeys.BALANCE, "BALANCE", AccessLevel.USER, Request.class, Response.class);

  /** An operation and its arguments. */
  public sealed interface Request {}

  /** Requests the progress of the current work. */
  public record GetStatus() implements Request {}

  record GetModes() implements Request {}

  /** Starts a rebalance, or with {@code dryRun} requests what it would move. */
  public record Rebalance(boolean dryRun, boolean includesManual) implements Request {}

  /** Ends the rebalance. */
  public record CancelRebalance() implements Request {}

  /** Sets the mode of a node. */
  public record ChangeMode(int node, NodeMode mode) implements Request {}

  /** Changes the replication factor of a topic. */
  public record ChangeReplicationFactor(String topic, int factor) implements Request {}

  /** Unregisters a node even if it may have the only copy of records. */
  public record ForceUnregister(int node) implements Request {}

  record Response(@Nullable BalanceStatus status, @Nullable Modes modes) {}

  record Modes(Map<Integer, NodeMode> byNode) {}

  private final BalanceOperations operations;

  public BalanceApi(BalanceOperations operations) {
    super(RPC);
    this.operations = operations;
  }

  /**
   * Sends a request to a node.
   *
   * @return the status, or empty for a request that changes something
   * @throws ApiException if the request is rejected
   */
  public static Optional<BalanceStatus> call(
      PrivateClient client, InetSocketAddress node, Request request, int timeoutMs)
      throws IOException {
    return Optional.ofNullable(RPC.call(client, node, request, timeoutMs).status());
  }

  /** Returns the modes of the nodes that are not active. Unlike a status, this costs nothing. */
  public static Map<Integer, NodeMode> modes(
      PrivateClient client, InetSocketAddress node, int timeoutMs) throws IOException {
    return Objects.requireNonNull(RPC.call(client, node, new GetModes(), timeoutMs).modes())
        .byNode();
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return execute((Caller) context, request).thenApply(BalanceApi::success);
  }

  private CompletionStage<?> execute(Caller caller, Request request) {
    return switch (request) {
      case GetModes() -> CompletableFuture.completedStage(new Modes(operations.modes(caller)));
      case GetStatus() -> operations.status(caller);
      case Rebalance(boolean dryRun, boolean includesManual) ->
          dryRun
              ? operations.previewRebalance(caller, includesManual)
              : operations.rebalance(caller, includesManual);
      case CancelRebalance() -> operations.cancelRebalance(caller);
      case ChangeMode(int node, NodeMode mode) -> operations.changeMode(caller, node, mode);
      case ChangeReplicationFactor(String topic, int factor) ->
          operations.changeReplicationFactor(caller, topic, factor);
      case ForceUnregister(int node) -> operations.unregisterWithDataLoss(caller, node);
    };
  }

  private static Response success(@Nullable Object result) {
    return new Response(
        result instanceof BalanceStatus status ? status : null,
        result instanceof Modes modes ? modes : null);
  }
}
