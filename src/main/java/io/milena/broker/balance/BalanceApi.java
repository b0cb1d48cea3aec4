package io.milena.broker.balance;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.milena.api.peer.JsonFrames;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.image.NodeMode;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles BALANCE, through which the CLI calls the {@link BalanceOperations} of any node. */
public final class BalanceApi extends SingleVersionApi {

  private static final Logger LOG = LoggerFactory.getLogger(BalanceApi.class);
  private static final short VERSION = 0;

  /** A request. Its JSON has the name of the record in the field {@code operation}. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "operation")
  @JsonSubTypes({
    @JsonSubTypes.Type(GetStatus.class),
    @JsonSubTypes.Type(GetModes.class),
    @JsonSubTypes.Type(Rebalance.class),
    @JsonSubTypes.Type(CancelRebalance.class),
    @JsonSubTypes.Type(ChangeMode.class),
    @JsonSubTypes.Type(ChangeReplicationFactor.class),
    @JsonSubTypes.Type(ForceUnregister.class)
  })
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

  record Envelope(@Nullable Request request) {}

  record Response(
      short error,
      @Nullable String message,
      @Nullable BalanceStatus status,
      @Nullable Modes modes) {}

  record Modes(Map<Integer, NodeMode> byNode) {}

  private final BalanceOperations operations;

  public BalanceApi(BalanceOperations operations) {
    super(PrivateApiKeys.BALANCE, "BALANCE", VERSION, AccessLevel.USER);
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
    return Optional.ofNullable(exchange(client, node, request, timeoutMs).status());
  }

  /** Returns the modes of the nodes that are not active. Unlike a status, this costs nothing. */
  public static Map<Integer, NodeMode> modes(
      PrivateClient client, InetSocketAddress node, int timeoutMs) throws IOException {
    return Objects.requireNonNull(exchange(client, node, new GetModes(), timeoutMs).modes())
        .byNode();
  }

  private static Response exchange(
      PrivateClient client, InetSocketAddress node, Request request, int timeoutMs)
      throws IOException {
    ByteBuffer body = ByteBuffer.wrap(JsonFrames.encode(new Envelope(request)));
    Response response =
        JsonFrames.response(
            client.call(node, PrivateApiKeys.BALANCE, VERSION, body, timeoutMs), Response.class);
    if (response.error() != Errors.NONE.code()) {
      throw Errors.forCode(response.error()).exception(response.message());
    }
    return response;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    Request request = JsonFrames.request(body, Envelope.class).request();
    if (request == null
        || (request instanceof ChangeMode change && change.mode() == null)
        || (request instanceof ChangeReplicationFactor factor && factor.topic() == null)) {
      throw new MalformedFrameException("an incomplete BALANCE request");
    }
    return CompletableFuture.completedFuture((Caller) context)
        .thenCompose(caller -> execute(caller, request).thenApply(BalanceApi::success))
        .exceptionally(BalanceApi::failure)
        .thenApply(response -> PrivateResponse.of(JsonFrames.encode(response)));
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
        Errors.NONE.code(),
        null,
        result instanceof BalanceStatus status ? status : null,
        result instanceof Modes modes ? modes : null);
  }

  private static Response failure(Throwable failure) {
    ApiError error = ApiError.fromThrowable(failure);
    if (error.error() == Errors.UNKNOWN_SERVER_ERROR) {
      LOG.error("A balancing request failed", failure);
    }
    return new Response(error.error().code(), error.messageWithFallback(), null, null);
  }
}
