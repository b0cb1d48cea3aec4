package io.milena.network.rpc;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.requests.ApiError;

/** The encoding of the request or the response of an {@link Rpc}. */
public sealed interface BodyCodec<T> permits JsonCodec, BinaryCodec {

  byte[] encode(T body);

  /** Returns the response that reports an error, or empty if the encoding has none. */
  default Optional<byte[]> encodeError(ApiError error) {
    return Optional.empty();
  }

  /**
   * Decodes the remaining bytes of a buffer. The result does not refer to the buffer.
   *
   * @throws IOException if the bytes are malformed
   * @throws org.apache.kafka.common.errors.ApiException if they are a response that reports an
   *     error
   */
  T decode(ByteBuffer body) throws IOException;
}
