package io.milena.network.handler;

import org.apache.kafka.common.protocol.Writable;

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
