package io.milena.common.notation;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Strict UTF-8 conversions that report invalid input instead of substituting replacement
 * characters.
 */
public final class Utf8 {

  private Utf8() {}

  /**
   * Decodes bytes without moving the buffer's position. Returns null if they are not valid UTF-8.
   */
  public static @Nullable String decode(ByteBuffer bytes) {
    if (bytes.hasArray()) {
      // This is several times faster than a decoder, and marks all invalid input with U+FFFD.
      int start = bytes.arrayOffset() + bytes.position();
      String text = new String(bytes.array(), start, bytes.remaining(), StandardCharsets.UTF_8);
      if (text.indexOf('\ufffd') < 0) {
        return text;
      }
    }
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .onMalformedInput(CodingErrorAction.REPORT)
          .onUnmappableCharacter(CodingErrorAction.REPORT)
          .decode(bytes.duplicate())
          .toString();
    } catch (CharacterCodingException _) {
      return null;
    }
  }

  /**
   * Checks that text can be encoded as UTF-8 and returns it.
   *
   * @throws InputException if it has an unpaired surrogate, which Java would encode as a question
   *     mark
   */
  public static String requireWellFormed(String text) {
    for (int i = 0; i < text.length(); i++) {
      char character = text.charAt(i);
      if (Character.isSurrogate(character)) {
        if (Character.isLowSurrogate(character)
            || i + 1 == text.length()
            || !Character.isLowSurrogate(text.charAt(i + 1))) {
          throw new InputException(
              "unpaired surrogate \\u%04x: the text may have been truncated in the middle of an emoji"
                  .formatted((int) character));
        }
        i++;
      }
    }
    return text;
  }

  /** Returns the text with unpaired surrogates replaced by question marks. */
  public static String wellFormed(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
  }

  /**
   * Returns a name or message for a terminal, on one line. The characters with which a client could
   * control the terminal, begin a line or reverse the text are replaced by visible escapes.
   */
  public static String printable(String text) {
    return escape(text, false);
  }

  /** Like {@link #printable}, but keeps tabs and line ends. */
  public static String printableLines(String text) {
    return escape(text, true);
  }

  private static String escape(String text, boolean keepsLayout) {
    StringBuilder shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      if (keepsLayout && (each == '\n' || each == '\t' || text.startsWith("\r\n", i))) {
        shown.append(each);
      } else if (Character.isISOControl(each)) {
        shown.append("\\x%02x".formatted((int) each));
      } else if ((each >= 0x2028 && each <= 0x202e) || (each >= 0x2066 && each <= 0x2069)) {
        // These are Unicode's line separators, and its controls of the text's direction.
        shown.append("\\u%04x".formatted((int) each));
      } else {
        shown.append(each);
      }
    }
    return wellFormed(shown.toString());
  }

  /** Returns whether the bytes are valid UTF-8. */
  static boolean isValid(byte[] bytes) {
    int all = 0;
    for (byte each : bytes) {
      all |= each;
    }
    return all >= 0 || decode(ByteBuffer.wrap(bytes)) != null;
  }
}
