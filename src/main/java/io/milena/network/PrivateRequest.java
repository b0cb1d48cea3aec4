package io.milena.network;

import io.milena.network.handler.Caller;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import io.milena.security.Authorizer;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** An in-flight inter-node request. It does not retain the request's bytes after it has started. */
final class PrivateRequest extends InFlightRequest<PrivateResponse> implements Caller {
  final PrivateApi api;
  final short version;
  final int correlationId;

  /** The start time of the loop round that read the request. */
  final long readNanos;

  private final KafkaPrincipal principal;
  private final Authorizer authorizer;

  PrivateRequest(Connection connection, PrivateApi api, short version, int correlationId) {
    super(connection);
    this.api = api;
    this.version = version;
    this.correlationId = correlationId;
    this.readNanos = connection.loop.nowNanos();
    this.principal = connection.identity.principal();
    this.authorizer = connection.identity.authorizer();
  }

  @Override
  public KafkaPrincipal principal() {
    return principal;
  }

  @Override
  public Authorizer authorizer() {
    return authorizer;
  }

  void start(ByteBuffer body) throws MalformedFrameException {
    CompletableFuture<? extends PrivateResponse> future;
    try {
      future = api.handle(this, version, body).toCompletableFuture();
    } catch (RuntimeException e) {
      fail(e);
      return;
    }
    await(future);
  }

  /** Returns a copy of this request that awaits the continuation of its response. */
  PrivateRequest continued() {
    PrivateResponse.Continuation continuation = Objects.requireNonNull(response).continuation();
    PrivateRequest next = new PrivateRequest(connection, api, version, correlationId);
    next.await(Objects.requireNonNull(continuation).next().toCompletableFuture());
    return next;
  }

  @Override
  boolean isProduce() {
    return false;
  }

  @Override
  void releaseBytes() {}

  @Override
  public String toString() {
    return api.name() + " v" + version + " (correlation id " + correlationId + ")";
  }
}
