package io.milena.network.handler;

import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Writable;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response to an inter-node request. It reports its size before it is written. It is
 * written once, on the connection's network thread, after all earlier responses.
 */
public interface PrivateResponse {

  /** Returns the number of bytes that are copied into the response buffer. */
  int memoryBytes();

  /**
   * Returns the number of bytes that are sent without copying: file regions passed to {@link
   * Writable#writeRecords} and buffers passed to {@link Writable#writeByteBuffer}.
   */
  int recordsBytes();

  /**
   * Writes exactly {@link #memoryBytes()} plus {@link #recordsBytes()} bytes. Data that is not
   * copied must remain unchanged until it has been written to the socket. That is guaranteed by the
   * time the connection's next request, other than a one-way request, is handled.
   */
  void write(Writable out);

  /** Supplies a further response to the same request. */
  interface Continuation {

    /** Called on the network thread when the previous response has been written to the socket. */
    CompletionStage<? extends PrivateResponse> next();
  }

  /**
   * Returns the source of the next response in a stream, or null if this is the last one. During a
   * stream, the connection handles only one-way requests, and reads them even while it is writing.
   */
  default @Nullable Continuation continuation() {
    return null;
  }

  /** Returns a response whose entire body is in memory. */
  static PrivateResponse of(byte[] body) {
    return new PrivateResponse() {
      @Override
      public int memoryBytes() {
        return body.length;
      }

      @Override
      public int recordsBytes() {
        return 0;
      }

      @Override
      public void write(Writable out) {
        out.writeByteArray(body);
      }
    };
  }
}
