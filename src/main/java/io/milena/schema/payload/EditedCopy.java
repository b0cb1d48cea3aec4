package io.milena.schema.payload;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;

/**
 * Encodes the edited text of a stored key or value so that nothing else changes: the copy has the
 * original's schema, Protobuf message and framing, and is rejected if its text does not show all of
 * it.
 */
public final class EditedCopy {
  private static final Pattern LONE_LINE_FEED = Pattern.compile("(?<!\r)\n");

  private EditedCopy() {}

  /**
   * Returns the key or value for the copy.
   *
   * @param envelope the envelope of {@code original}
   * @param schema the codec of the schema that the envelope identifies
   * @param edited the {@linkplain Codec#readable readable} JSON of the copy or, if the original is
   *     JSON with line breaks, its own edited text
   * @throws InvalidPayloadException if the JSON does not match the schema, or an unedited part
   *     would change
   */
  public static byte[] encode(
      ByteBuffer original, Envelope envelope, Codec schema, ByteBuffer edited) {
    Envelope.Payload stored = envelope.open(schema);
    byte[] before = Utils.toArray(stored.bytes());
    String text = JsonCodec.text(edited.duplicate());
    byte[] after =
        schema instanceof JsonCodec
            ? json(schema, JsonCodec.text(ByteBuffer.wrap(before)), text)
            : binary(stored.codec(), envelope.open(schema.readable()).codec(), before, text);
    byte[] framing = Utils.toArray(original, original.remaining() - before.length);
    return ByteBuffer.allocate(framing.length + after.length).put(framing).put(after).array();
  }

  private static byte[] binary(Codec codec, Codec readable, byte[] before, String edited) {
    byte[] unedited;
    try {
      unedited = readable.fromJson(readable.toJson(before));
    } catch (InvalidPayloadException invalid) {
      throw refused(invalid.getMessage());
    }
    if (!Arrays.equals(unedited, before) && !codec.hasSameValue(unedited, before)) {
      throw refused(
          "it has parts that its JSON does not show, such as fields that the schema lacks");
    }
    return readable.fromJson(edited);
  }

  /** A text field has only line feeds, and a request has no white space around a value. */
  private static byte[] json(Codec codec, String before, String edited) {
    String body = before.strip();
    String text = edited;
    if (body.contains("\r")) {
      if (body.replace("\r\n", "").contains("\r") || LONE_LINE_FEED.matcher(body).find()) {
        throw refused("it has several kinds of line breaks");
      }
      text = LONE_LINE_FEED.matcher(edited).replaceAll("\r\n");
    }
    int start = before.indexOf(body);
    return (body.contains("\n") ? codec : codec.readable())
        .fromJson(before.substring(0, start) + text + before.substring(start + body.length()));
  }

  private static InvalidPayloadException refused(String reason) {
    return new InvalidPayloadException(
        "an edit would also change other parts of the original, because "
            + reason
            + ". Edit its bytes instead");
  }
}
