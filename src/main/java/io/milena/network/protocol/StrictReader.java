package io.milena.network.protocol;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Reads a request and notices invalid UTF-8. Kafka's reader replaces each invalid byte with a
 * character of three bytes, so a name could change, and become too long to be encoded again.
 */
final class StrictReader extends ByteBufferAccessor {

  /** The findings of all readers of one request. */
  static final class Findings {
    /** The size of the longest string. */
    int textBytesMax;

    /** A string that is not valid UTF-8, as it was decoded. */
    @Nullable String invalidText;
  }

  private static final char REPLACEMENT = '\uFFFD';

  private final Findings found;

  StrictReader(ByteBuffer bytes, Findings found) {
    super(bytes);
    this.found = found;
  }

  /** Decodes an invalid string with a question mark for each byte that is not ASCII. */
  @Override
  public String readString(int length) {
    if (length == 0) {
      return ""; // The metadata of most committed offsets, which a coordinator retains.
    }
    found.textBytesMax = Math.max(found.textBytesMax, length);
    byte[] bytes = readArray(length);
    String text = new String(bytes, UTF_8);
    // A strict decoder would create an exception for each invalid string of a long list.
    if (text.indexOf(REPLACEMENT) < 0 || Arrays.equals(text.getBytes(UTF_8), bytes)) {
      return text;
    }
    String printable = new String(bytes, US_ASCII).replace(REPLACEMENT, '?');
    found.invalidText = printable;
    return printable;
  }
}
