package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses a line that an HTTP stream or {@code milena consume --output json} has written, so that
 * its record ({@link JsonRecord}) can be produced again.
 */
public final class StreamLine {

  /** The field with a stream's read position, which is also sent on a line of its own. */
  private static final String POSITION = "position";

  /** The fields that describe a record's origin. They are ignored when the record is copied. */
  private static final Set<String> ORIGIN_FIELDS =
      Set.of("topic", "offset", "timestampType", POSITION);

  /** The fields that describe the decoding of a key or value. */
  private static final Pattern DECODING =
      Pattern.compile("(key|value)(Decoded|Schema|Format|Error)");

  /** The field in which the last line of a stream may report an error. */
  private static final String ERROR = "message";

  private final Set<String> names = new HashSet<>();
  private @Nullable String error;

  private StreamLine() {}

  /**
   * Parses one line.
   *
   * @param json the parser, positioned at the start of the line; on return it is at the end
   * @param source the parser's input; the returned record shares this array
   * @param streamFailure creates the exception for a line with the error that ended its stream
   * @return the record, or null if the line contains only a position
   * @throws InputException if the line is not a record, has no value, or belongs to a transaction
   *     that is not committed
   * @throws IOException if the input is not valid JSON
   */
  public static @Nullable NewRecord read(
      JsonParser json, byte[] source, Function<String, RuntimeException> streamFailure)
      throws IOException {
    StreamLine line = new StreamLine();
    NewRecord record;
    try {
      record = JsonRecord.read(json, source, "it", line::take);
    } catch (InputException e) {
      if (line.error != null && line.names.contains("error_code")) {
        throw streamFailure.apply("the stream ended: " + line.error);
      }
      throw e;
    }
    if (line.names.equals(Set.of(POSITION))) {
      return null;
    }
    if (!line.names.contains("value") && !line.names.contains("valueBase64")) {
      throw new InputException("no \"value\" (for a tombstone, specify \"value\":null)");
    }
    line.requireStored("key");
    line.requireStored("value");
    return record;
  }

  private void requireStored(String part) {
    if ((names.contains(part + "Schema") || names.contains(part + "Format"))
        && !names.contains(part + "Decoded")) {
      throw new InputException(
          "the %s is decoded, so a copy would have other bytes. Read the stream with stored=true"
              .formatted(part));
    }
  }

  static InputException uncommitted(String state) {
    return new InputException(
        "the record's transaction is %s, but a copy would be visible to all consumers. Read the stream with isolation=read_committed"
            .formatted(state));
  }

  private boolean take(String name, JsonParser json) throws IOException {
    names.add(name);
    if (name.equals(ERROR)) {
      error = json.getText();
    }
    if (name.equals("transaction")) {
      throw uncommitted(json.getText());
    }
    if (name.equals("records")) {
      throw new InputException("send the records themselves, without the field \"records\"");
    }
    if (ORIGIN_FIELDS.contains(name)
        || (name.length() > "value".length() && DECODING.matcher(name).matches())) {
      json.skipChildren();
      return true;
    }
    return false;
  }
}
