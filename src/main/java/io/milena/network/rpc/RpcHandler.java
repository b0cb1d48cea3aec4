package io.milena.network.rpc;

import com.fasterxml.jackson.core.JacksonException;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base class of the inter-node APIs other than replication. It rejects requests that are too
 * large or malformed, and encodes responses and errors.
 *
 * @param <Q> the request
 * @param <R> the response
 */
public abstract class RpcHandler<Q, R> extends SingleVersionApi {

  private static final Logger LOG = LoggerFactory.getLogger(RpcHandler.class);

  /** The maximum request size of an API that clients may call. Nodes have the listener's limit. */
  private static final int CLIENT_REQUEST_BYTES_MAX = 4 << 20;

  private static final int UNAUTHENTICATED_REQUEST_BYTES_MAX = 4 << 10;

  private final Rpc<Q, R> rpc;

  protected RpcHandler(Rpc<Q, R> rpc) {
    super(rpc.key(), rpc.name(), rpc.version(), rpc.accessLevel());
    this.rpc = rpc;
  }

  /**
   * Handles a request on the connection's network thread, so it must not block.
   *
   * @return the response. A failure, whether thrown or returned, is reported to the caller.
   * @throws MalformedFrameException if no correct client sends such a request
   */
  protected abstract CompletionStage<? extends R> respond(ConnectionContext context, Q request)
      throws MalformedFrameException;

  @Override
  public final CompletionStage<PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    int limit =
        accessLevel() == AccessLevel.UNAUTHENTICATED
            ? UNAUTHENTICATED_REQUEST_BYTES_MAX
            : CLIENT_REQUEST_BYTES_MAX;
    if (accessLevel() != AccessLevel.NODE && body.remaining() > limit) {
      throw new MalformedFrameException(
          "the %s request exceeds the limit of %d bytes".formatted(name(), limit));
    }
    CompletionStage<? extends R> response;
    try {
      response = hasLargeRequests() ? respondAsync(context, body) : respond(context, decode(body));
    } catch (RuntimeException failure) {
      response = CompletableFuture.failedStage(failure);
    }
    return response
        .thenApply(rpc::encodeResponse)
        .exceptionally(this::encodeFailure)
        .thenApply(PrivateResponse::of);
  }

  /**
   * Returns whether requests may take too long to decode on a network thread. If so, they are
   * decoded and passed to {@link #respond} on a pool thread.
   */
  protected boolean hasLargeRequests() {
    return false;
  }

  private CompletionStage<R> respondAsync(ConnectionContext context, ByteBuffer body) {
    return CompletableFuture.completedFuture(ByteBuffer.wrap(Utils.toArray(body)))
        .thenComposeAsync(copy -> {
          try {
            return respond(context, decode(copy)).thenApply(response -> response);
          } catch (MalformedFrameException malformed) {
            throw new InvalidRequestException(malformed.getMessage());
          }
        });
  }

  private Q decode(ByteBuffer body) throws MalformedFrameException {
    try {
      return rpc.decodeRequest(body);
    } catch (IOException malformed) {
      // Jackson's messages quote the request, which must not reach the log.
      String reason =
          malformed instanceof JacksonException ? "its CBOR is invalid" : malformed.getMessage();
      throw new MalformedFrameException("the " + name() + " request is malformed: " + reason);
    }
  }

  private byte[] encodeFailure(Throwable failure) {
    ApiError error = ApiError.fromThrowable(failure);
    if (error.error() == Errors.UNKNOWN_SERVER_ERROR) {
      LOG.error("A {} request failed", name(), failure);
    }
    return Rpc.encodeError(error);
  }
}
