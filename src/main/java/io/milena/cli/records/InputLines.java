package io.milena.cli.records;

import io.milena.cli.CliException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines as bytes, so that records preserve the input even if it is not valid UTF-8. A line
 * ends with LF or CR LF. The last line needs no terminator.
 */
final class InputLines {

  /**
   * The maximum line length, far above what brokers accept. It prevents a file without line breaks
   * from exhausting memory.
   */
  static final int LINE_MAX_BYTES = 32 * 1024 * 1024;

  static final String TOO_LONG =
      "it is longer than " + LINE_MAX_BYTES + " bytes, the limit for a record";

  private static final int BUFFER_BYTES = 64 * 1024;

  private final InputStream in;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();

  /**
   * The buffer with one character per byte, because a string is searched with SIMD instructions.
   */
  private String characters = "";

  private int next;
  private int end;

  InputLines(InputStream in) {
    this.in = in;
  }

  /**
   * Returns the next line without its terminator, or null at the end of the input.
   *
   * @throws CliException if the line is longer than {@link #LINE_MAX_BYTES}
   */
  byte @Nullable [] next() throws IOException {
    int lineFeed = characters.indexOf('\n', next);
    if (lineFeed < 0) {
      return lineAcrossBuffers();
    }
    int from = next;
    next = lineFeed + 1;
    return withoutReturn(Arrays.copyOfRange(buffer, from, lineFeed));
  }

  private byte @Nullable [] lineAcrossBuffers() throws IOException {
    line.reset();
    while (true) {
      if (next == end) {
        next = 0;
        end = in.read(buffer);
        if (end < 0) {
          end = 0;
          characters = "";
          return line.size() == 0 ? null : line.toByteArray();
        }
        characters = new String(buffer, 0, end, StandardCharsets.ISO_8859_1);
      }
      int from = next;
      int terminator = characters.indexOf('\n', from);
      next = terminator < 0 ? end : terminator;
      line.write(buffer, from, next - from);
      if (line.size() > LINE_MAX_BYTES) {
        throw CliException.usage(TOO_LONG);
      }
      if (next < end) {
        next++;
        return withoutReturn(line.toByteArray());
      }
    }
  }

  private static byte[] withoutReturn(byte[] bytes) {
    int length = bytes.length;
    return length > 0 && bytes[length - 1] == '\r' ? Arrays.copyOf(bytes, length - 1) : bytes;
  }
}
