package io.milena.share.relay;

import io.milena.broker.peer.PeerCalls;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.share.SharePartitionKey;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Both sides of the inter-node API SHARE_RELAY. No request waits for jobs, so waiting workers
 * occupy no connection between nodes. A leader calls back instead when it has jobs.
 *
 * <p>This class is thread-safe. Its stages complete on any thread, and fail like {@link
 * PeerCalls#call}.
 */
public final class ShareRelayApi extends RpcHandler<RelayRequest, ShareRelayApi.Response> {

  public static final Rpc<RelayRequest, Response> RPC =
      Rpc.of(
          PrivateApiKeys.SHARE_RELAY, "JOBS", AccessLevel.NODE, RelayRequest.class, Response.class);

  /** Has the result of a take, or the outcome of each acknowledgement, or neither. */
  record Response(@Nullable TakeResult taken, List<ApiError> outcomes) {}

  /** The client ID of HTTP workers in group descriptions, dead letters and statistics. */
  static final String CLIENT_ID = "milena-http";

  /**
   * How long a leader assumes that workers are waiting after a take. A node must repeat its take
   * well within this time.
   */
  public static final Duration WATCH = Duration.ofSeconds(5);

  /** Longer than a leader waits for the replication of an acknowledgement. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final CompletionStage<Response> EMPTY =
      CompletableFuture.completedFuture(new Response(null, List.of()));

  private final RelayEnvironment environment;
  private final LeaderRelay leader;
  private volatile Consumer<SharePartitionKey> wakeListener = _ -> {};

  /** Creates the API, which has no timer or connection until it is used. */
  public ShareRelayApi(RelayEnvironment environment) {

    super(RPC);
    this.environment = environment;
    this.leader = new LeaderRelay(environment, this::send);
  }

  /**
   * Sets the receiver of the {@link RelayRequest.Wake} requests to this node. It must not block.
   */
  public void onWake(Consumer<SharePartitionKey> listener) {
    wakeListener = listener;
  }

  /** Takes jobs from a leader. If the stage fails, jobs may have been locked nevertheless. */
  public CompletionStage<TakeResult> take(int leaderId, RelayRequest.Take request) {
    return call(leaderId, request).thenApply(response -> Objects.requireNonNull(response.taken()));
  }

  /**
   * Sends decisions to a leader, and returns the outcome of each once it is replicated. The error
   * for a job that its holder has not locked is INVALID_RECORD_STATE.
   */
  public CompletionStage<List<ApiError>> acknowledge(
      int leaderId, List<RelayRequest.Decision> decisions) {
    return call(leaderId, new RelayRequest.Acknowledge(decisions)).thenApply(Response::outcomes);
  }

  /** Unlocks jobs. If the request is lost, their locks expire instead, so the stage never fails. */
  public CompletionStage<Void> giveBack(int leaderId, RelayRequest.GiveBack request) {
    return call(leaderId, request).handle((_, _) -> null);
  }

  private void send(int nodeId, RelayRequest request) {
    var _ = call(nodeId, request);
  }

  private CompletionStage<Response> call(int nodeId, RelayRequest request) {
    return nodeId == environment.nodeId()
        ? serve(request)
        : environment.peers().call(nodeId, RPC, request, TIMEOUT);
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, RelayRequest request) {
    return serve(request);
  }

  private CompletionStage<Response> serve(RelayRequest request) {
    return switch (request) {
      case RelayRequest.Take take ->
          leader.take(take).thenApply(result -> new Response(result, List.of()));
      case RelayRequest.Acknowledge(List<RelayRequest.Decision> decisions) ->
          leader.acknowledge(decisions).thenApply(outcomes -> new Response(null, outcomes));
      case RelayRequest.GiveBack giveBack -> {
        leader.giveBack(giveBack);
        yield EMPTY;
      }
      case RelayRequest.Wake(SharePartitionKey partition) -> {
        wakeListener.accept(partition);
        yield EMPTY;
      }
    };
  }
}
