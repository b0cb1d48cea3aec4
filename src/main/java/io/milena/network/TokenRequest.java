package io.milena.network;

import io.milena.network.sasl.AuthenticationSession;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.PooledBuffer;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A raw SASL token that is not wrapped in a Kafka request, as sent by clients that predate KIP-152.
 */
final class TokenRequest extends InFlightRequest<SaslAuthenticateResponseData> {

  /**
   * A placeholder of the token's size, so that its heap copy counts against the memory budget while
   * it waits.
   */
  private @Nullable PooledBuffer memory;

  private final AuthenticationSession authentication;

  private TokenRequest(
      Connection connection, AuthenticationSession authentication, PooledBuffer memory) {
    super(connection);
    this.authentication = authentication;
    this.memory = memory;
  }

  /**
   * Starts evaluating a token.
   *
   * @param frame the buffer whose remaining bytes are the token
   * @param pool the pool for unauthenticated clients
   */
  static TokenRequest start(
      Connection connection,
      AuthenticationSession authentication,
      ByteBuffer frame,
      BufferPool pool) {
    byte[] token = new byte[frame.remaining()];
    frame.get(token);
    TokenRequest request = new TokenRequest(connection, authentication, pool.acquire(token.length));
    request.await(
        authentication
            .authenticate(request, new SaslAuthenticateRequestData().setAuthBytes(token))
            .toCompletableFuture());
    return request;
  }

  /**
   * Adds the server's token to a batch. There is no error response; on failure, the connection is
   * just closed.
   */
  void respond(ResponseBatch batch) {
    if (response != null
        && response.errorCode() == Errors.NONE.code()
        && authentication.respondsToRawToken()) {
      batch.addBare(response.authBytes());
    }
  }

  @Override
  boolean isProduce() {
    return false;
  }

  @Override
  void releaseBytes() {
    PooledBuffer held = memory;
    memory = null;
    if (held != null) {
      held.release();
    }
  }

  @Override
  public String toString() {
    return "a raw SASL token";
  }
}
