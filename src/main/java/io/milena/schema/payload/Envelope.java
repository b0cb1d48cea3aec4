package io.milena.schema.payload;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The schema identifier of a key or value in Confluent's wire format: the magic byte 0 and a 4-byte
 * ID, or the magic byte 1 and a 16-byte GUID. For Protobuf, the message indexes follow. The
 * identifier either precedes the payload or is in a record header.
 *
 * @param id the schema ID in the default context, or -1 if there is a GUID
 * @param rest the bytes after the ID or GUID
 * @param apart the payload if the identifier is in a header, otherwise null
 */
public record Envelope(int id, @Nullable UUID guid, ByteBuffer rest, @Nullable ByteBuffer apart) {

  private static final byte WITH_ID = 0;
  private static final byte WITH_GUID = 1;

  /** A payload and the codec that reads it. */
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
   * Parses the envelope of a key or value. Returns empty if it has no schema identifier.
   *
   * @param bytes the key or value; its position and limit are not changed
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

  /** Returns the name of the header that may carry the schema identifier. */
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
   * Encodes UTF-8 JSON as a key or value that is prefixed with its schema ID.
   *
   * @throws InvalidPayloadException if the JSON does not match the schema
   */
  public static byte[] write(int id, Codec codec, ByteBuffer json) {
    return write(id, codec, JsonCodec.text(json));
  }

  /** Encodes a JSON string as a key or value that is prefixed with its schema ID. */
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
   * Returns the payload.
   *
   * @param codec the codec of the schema that this envelope identifies
   * @throws InvalidPayloadException if the message indexes do not match a message of the schema
   */
  public Payload open(Codec codec) {
    ByteBuffer in = rest.slice();
    Codec chosen = codec instanceof ProtobufCodec protobuf ? protobuf.at(in) : codec;
    return new Payload(chosen, apart == null ? in : apart);
  }

  /** Returns whether a registry assigns such an identifier. Binary numbers often yield the ID 0. */
  public boolean isPlausible() {
    return guid != null || id > 0;
  }

  /** Returns the ID or GUID as text for error messages. */
  public String schema() {
    return guid == null ? Integer.toString(id) : guid.toString();
  }
}
