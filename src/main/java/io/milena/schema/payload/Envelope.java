package io.milena.schema.payload;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * How a key or value names its schema, in Confluent's wire format: the byte 0 and an id of four
 * bytes, or the byte 1 and a GUID of sixteen; then, for Protobuf, which message of the file it is.
 * That stands before the payload, or in a header.
 *
 * @param id in the default context; -1 where there is a GUID
 * @param rest what follows the id or GUID
 * @param apart the payload, where the rest is a header's
 */
public record Envelope(int id, @Nullable UUID guid, ByteBuffer rest, @Nullable ByteBuffer apart) {

  private static final byte WITH_ID = 0;
  private static final byte WITH_GUID = 1;

  /** A payload with what reads it. */
  public record Payload(Codec codec, ByteBuffer bytes) {

    /** See {@link Codec#toJson}. */
    public String json() {
      return codec.toJson(Utils.toArray(bytes));
    }

    /** See {@link Codec#validate}. */
    public void validate() {
      codec.validate(Utils.toArray(bytes));
    }
  }

  /**
   * That of a key or value; empty if it names no schema.
   *
   * @param bytes from position to limit, which stay as they are
   */
  public static Optional<Envelope> of(ByteBuffer bytes, Header[] headers, boolean isKey) {
    String name = header(isKey);
    for (int i = headers.length - 1; i >= 0; i--) {
      if (name.equals(headers[i].key()) && headers[i].value() != null) {
        return read(ByteBuffer.wrap(headers[i].value()), bytes.slice());
      }
    }
    return read(bytes.slice(), null);
  }

  /** Name of the header that it may be in. */
  public static String header(boolean isKey) {
    return isKey ? "__key_schema_id" : "__value_schema_id";
  }

  private static Optional<Envelope> read(ByteBuffer in, @Nullable ByteBuffer apart) {
    int magic = in.hasRemaining() ? in.get() : -1;
    if (magic == WITH_ID && in.remaining() >= Integer.BYTES) {
      return Optional.of(new Envelope(in.getInt(), null, in, apart));
    }
    if (magic == WITH_GUID && in.remaining() >= 2 * Long.BYTES) {
      return Optional.of(new Envelope(-1, new UUID(in.getLong(), in.getLong()), in, apart));
    }
    return Optional.empty();
  }

  /**
   * A key or value with the id of its schema before it.
   *
   * @throws InvalidPayloadException when the JSON does not go with the schema
   */
  public static byte[] write(int id, Codec codec, ByteBuffer json) {
    return write(id, codec, JsonCodec.text(json.duplicate()));
  }

  /** The same for JSON that is text already. */
  public static byte[] write(int id, Codec codec, String json) {
    return wrap(id, codec, codec.fromJson(json));
  }

  /** Puts the schema ID and, for Protobuf, the message indexes before an encoded payload. */
  public static byte[] wrap(int id, Codec codec, byte[] payload) {
    byte[] indexes = codec instanceof ProtobufCodec protobuf ? protobuf.indexes() : new byte[0];
    return ByteBuffer.allocate(1 + Integer.BYTES + indexes.length + payload.length)
        .put(WITH_ID)
        .putInt(id)
        .put(indexes)
        .put(payload)
        .array();
  }

  /**
   * What is in it.
   *
   * @param codec of the schema that it names
   * @throws InvalidPayloadException when it names a message that the schema lacks
   */
  public Payload open(Codec codec) {
    ByteBuffer in = rest.slice();
    Codec chosen = codec instanceof ProtobufCodec protobuf ? protobuf.at(in) : codec;
    return new Payload(chosen, apart == null ? in : apart);
  }

  /** The id or GUID, for messages. */
  public String schema() {
    return guid == null ? Integer.toString(id) : guid.toString();
  }
}
