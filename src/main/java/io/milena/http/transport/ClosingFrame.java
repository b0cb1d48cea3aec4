package io.milena.http.transport;

import akka.util.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Builds WebSocket Close frames (RFC 6455, section 5.5.1). Akka HTTP only closes with its own
 * status codes and without a reason.
 */
public final class ClosingFrame {

  /** The frame that Akka HTTP sends when the message stream completes. */
  static final ByteString PLAIN = of(1000, "");

  private static final int REASON_BYTES_MAX = 123;

  private ClosingFrame() {}

  /**
   * Returns a Close frame.
   *
   * @param code the status code, 1000 to 4999; codes from 4000 are application-defined
   * @param reason the reason, truncated to 123 bytes
   */
  public static ByteString of(int code, String reason) {
    ByteBuffer text = ByteBuffer.allocate(REASON_BYTES_MAX);
    // The encoder stops before a character that does not fit.
    StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(reason), text, true);
    text.flip();
    return ByteString.fromArray(
        ByteBuffer.allocate(4 + text.remaining())
            .put((byte) 0x88)
            .put((byte) (2 + text.remaining()))
            .putShort((short) code)
            .put(text)
            .array());
  }
}
