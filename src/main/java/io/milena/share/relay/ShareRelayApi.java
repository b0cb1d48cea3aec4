package io.milena.share.relay;

import io.milena.broker.peer.PeerCalls;
import io.milena.broker.peer.PeerVersions;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.share.SharePartitionKey;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;

/**
 * Both sides of the inter-node API SHARE_RELAY. No request waits for jobs, so waiting workers
 * occupy no connection between nodes. A leader calls back instead when it has jobs.
 *
 * <p>This class is thread-safe. Its stages complete on any thread, and fail like {@link
 * PeerCalls#call}.
 */
public final class ShareRelayApi implements PrivateApi {

  /** The client ID of HTTP workers in group descriptions, dead letters and statistics. */
  static final String CLIENT_ID = "milena-http";

  /**
   * How long a leader assumes that workers are waiting after a take. A node must repeat its take
   * well within this time.
   */
  public static final Duration WATCH = Duration.ofSeconds(5);

  /** Longer than a leader waits for the replication of an acknowledgement. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final CompletionStage<byte[]> EMPTY =
      CompletableFuture.completedFuture(new byte[0]);

  private final RelayEnvironment environment;
  private final LeaderRelay leader;
  private final PeerVersions versions =
      new PeerVersions(RelayFrames.VERSION_MIN, RelayFrames.VERSION_MAX);
  private volatile Consumer<SharePartitionKey> wakeListener = _ -> {};

  /** Creates the API, which has no timer or connection until it is used. */
  public ShareRelayApi(RelayEnvironment environment) {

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
    NodeImage peer = environment.lookup().image().nodes().get(leaderId);
    short version = versions.of(peer);
    return call(leaderId, request, version)
        .thenApply(body -> RelayFrames.decodeTakeResult(body, version))
        .exceptionallyCompose(failure ->
            version > RelayFrames.VERSION_MIN && versions.onFailure(peer, failure)
                ? take(leaderId, request)
                : CompletableFuture.failedFuture(failure));
  }

  /**
   * Sends decisions to a leader, and returns the outcome of each once it is replicated. The error
   * for a job that its holder has not locked is INVALID_RECORD_STATE.
   */
  public CompletionStage<List<ApiError>> acknowledge(
      int leaderId, List<RelayRequest.Decision> decisions) {
    return call(leaderId, new RelayRequest.Acknowledge(decisions), RelayFrames.VERSION_MIN)
        .thenApply(RelayFrames::decodeErrors);
  }

  /** Unlocks jobs. If the request is lost, their locks expire instead, so the stage never fails. */
  public CompletionStage<Void> giveBack(int leaderId, RelayRequest.GiveBack request) {
    return call(leaderId, request, RelayFrames.VERSION_MIN).handle((_, _) -> null);
  }

  private void send(int nodeId, RelayRequest request) {
    var _ = call(nodeId, request, RelayFrames.VERSION_MIN);
  }

  private CompletionStage<byte[]> call(int nodeId, RelayRequest request, short version) {
    return nodeId == environment.nodeId()
        ? serve(request, version)
        : environment
            .peers()
            .call(nodeId, key(), version, ByteBuffer.wrap(RelayFrames.encode(request)), TIMEOUT)
            .thenApply(Utils::toArray);
  }

  @Override
  public short key() {
    return PrivateApiKeys.SHARE_RELAY;
  }

  @Override
  public String name() {
    return "JOBS";
  }

  @Override
  public short minVersion() {
    return RelayFrames.VERSION_MIN;
  }

  @Override
  public short maxVersion() {
    return RelayFrames.VERSION_MAX;
  }

  @Override
  public CompletionStage<PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    try {
      return serve(RelayFrames.decodeRequest(Utils.toArray(body)), version)
          .thenApply(PrivateResponse::of);
    } catch (UnreadableBytesException malformed) {
      throw new MalformedFrameException(String.valueOf(malformed.getMessage()));
    }
  }

  private CompletionStage<byte[]> serve(RelayRequest request, short version) {
    return switch (request) {
      case RelayRequest.Take take ->
          leader.take(take).thenApply(result -> RelayFrames.encode(result, version));
      case RelayRequest.Acknowledge(List<RelayRequest.Decision> decisions) ->
          leader.acknowledge(decisions).thenApply(RelayFrames::encode);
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
