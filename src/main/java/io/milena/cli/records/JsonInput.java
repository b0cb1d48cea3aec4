package io.milena.cli.records;

import io.milena.common.notation.InputException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads a record from each JSON value of a file, or from each element of its top-level arrays,
 * however they are indented.
 *
 * <p>It only finds where a value ends, and leaves validation to the parser. A streaming parser
 * would not return a value's exact bytes, and would reject the raw bytes in kcat's strings.
 */
final class JsonInput implements RecordInput {

  /** Makes a record of a value. */
  @FunctionalInterface
  interface Parser {
    /**
     * @param line the line on which the value begins
     * @return null if the value is to be skipped
     */
    @Nullable ProducerRecord<byte[], byte[]> read(byte[] json, long line);
  }

  /** The position relative to a top-level array. */
  private enum Place {
    OUTSIDE,
    AFTER_BRACKET,
    AFTER_ELEMENT,
    AFTER_COMMA
  }

  private final InputStream in;
  private final Parser parser;
  private final byte[] buffer = new byte[64 * 1024];
  private final ByteArrayOutputStream value = new ByteArrayOutputStream();
  private int next;
  private int end;
  private Place place = Place.OUTSIDE;
  private long lineOfNext = 1;
  private long line = 1;
  private int depth;
  private boolean isInString;
  private boolean isEscaped;

  JsonInput(InputStream in, Parser parser) {
    this.in = in;
    this.parser = parser;
  }

  @Override
  public boolean advance() throws IOException {
    value.reset();
    if (!skipToValue()) {
      return false;
    }
    depth = 0;
    isInString = false;
    isEscaped = false;
    boolean isBare = buffer[next] != '{' && buffer[next] != '[' && buffer[next] != '"';
    boolean isComplete;
    do {
      int from = next;
      isComplete = isBare ? scanWord() : scan();
      value.write(buffer, from, next - from);
      if (value.size() > InputLines.LINE_MAX_BYTES) {
        throw new InputException(InputLines.TOO_LONG + ", or it lacks its closing bracket");
      }
    } while (!isComplete && fill());
    place = place == Place.OUTSIDE ? place : Place.AFTER_ELEMENT;
    return true;
  }

  private boolean fill() throws IOException {
    if (next == end) {
      next = 0;
      end = Math.max(0, in.read(buffer));
    }
    return next < end;
  }

  private boolean skipToValue() throws IOException {
    for (; fill(); next++) {
      byte each = buffer[next];
      line = lineOfNext;
      if (each == '\n') {
        lineOfNext++;
      } else if (each == '[' && place == Place.OUTSIDE) {
        place = Place.AFTER_BRACKET;
      } else if (each == ',' && place == Place.AFTER_ELEMENT) {
        place = Place.AFTER_COMMA;
      } else if (each == ']' && (place == Place.AFTER_ELEMENT || place == Place.AFTER_BRACKET)) {
        place = Place.OUTSIDE;
      } else if (each == ',' || each == ']' || each == '}') {
        throw new InputException("it is not JSON: unexpected " + (char) each);
      } else if (!isSpace(each)) {
        if (place == Place.AFTER_ELEMENT) {
          throw new InputException("it is not JSON: the array lacks a comma or its closing ]");
        }
        return true;
      }
    }
    if (place != Place.OUTSIDE) {
      throw new InputException("the array has no closing ], so the file may be incomplete");
    }
    return false;
  }

  private static boolean isSpace(byte each) {
    return each == ' ' || each == '\n' || each == '\r' || each == '\t';
  }

  private boolean scanWord() {
    for (; next < end; next++) {
      if (isSpace(buffer[next]) || buffer[next] == ',' || buffer[next] == ']') {
        return true;
      }
    }
    return false;
  }

  /** Consumes the buffer up to the end of the value, and returns whether that was reached. */
  private boolean scan() {
    byte[] bytes = buffer;
    int limit = end;
    int at = next;
    boolean isComplete = false;
    while (at < limit && !isComplete) {
      byte each = bytes[at++];
      if (each == '\n') {
        lineOfNext++;
        isComplete = isInString; // No string has a line break, so the parser will object.
      } else if (isEscaped) {
        isEscaped = false;
      } else if (each == '"') {
        isInString = !isInString;
        isComplete = !isInString && depth == 0;
      } else if (isInString) {
        isEscaped = each == '\\';
        while (!isEscaped && at < limit && bytes[at] > '"' && bytes[at] != '\\') {
          at++;
        }
      } else if (each == '{' || each == '[') {
        depth++;
      } else if (each == '}' || each == ']') {
        isComplete = --depth == 0;
      }
    }
    next = at;
    return isComplete;
  }

  @Override
  public long line() {
    return line;
  }

  @Override
  public Supplier<String> text() {
    byte[] bytes = value.toByteArray();
    return () -> new String(bytes, StandardCharsets.UTF_8).strip().replaceAll("\\s++", " ");
  }

  @Override
  public @Nullable ProducerRecord<byte[], byte[]> record() {
    return parser.read(value.toByteArray(), line);
  }
}
