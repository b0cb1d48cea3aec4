package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.notation.Utf8;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The format KAFKA: one value, as Kafka's standard serializers write it.
 *
 * @param envelopes reads the keys that Connect's JsonConverter has written, because KAFKA is only
 *     their default format
 */
record PrimitiveCodec(SqlType type, @Nullable StructuredCodec envelopes) implements FieldsCodec {

  private static final Set<SqlType> TYPES =
      Set.of(
          Primitive.STRING, Primitive.INTEGER, Primitive.BIGINT, Primitive.DOUBLE, Primitive.BYTES);

  static PrimitiveCodec of(List<Column> columns, @Nullable StructuredCodec envelopes) {
    if (columns.size() != 1 || !TYPES.contains(columns.getFirst().type())) {
      throw new InvalidPayloadException(
          "the format KAFKA holds one column of type STRING, INTEGER, BIGINT, DOUBLE or BYTES");
    }
    return new PrimitiveCodec(columns.getFirst().type(), envelopes);
  }

  @Override
  public @Nullable List<?> decode(byte[] data, Header[] headers) {
    if (envelopes != null && StructuredCodec.envelope(data) != null) {
      return envelopes.decode(data, headers);
    }
    return List.of(
        switch (type) {
          case Primitive.INTEGER -> sized(data, Integer.BYTES).getInt();
          case Primitive.BIGINT -> sized(data, Long.BYTES).getLong();
          case Primitive.DOUBLE -> sized(data, Double.BYTES).getDouble();
          case Primitive.STRING -> text(data);
          default -> ByteBuffer.wrap(data);
        });
  }

  static String text(byte[] data) {
    String text = Utf8.decode(ByteBuffer.wrap(data));
    if (text == null) {
      throw new InvalidPayloadException("it is not valid UTF-8");
    }
    return text;
  }

  private ByteBuffer sized(byte[] data, int bytes) {
    if (data.length != bytes) {
      throw new InvalidPayloadException(
          "it has %d bytes, but %s in the format KAFKA has %d".formatted(data.length, type, bytes));
    }
    return ByteBuffer.wrap(data);
  }

  @Override
  public byte @Nullable [] encode(List<?> values) {
    return switch (values.getFirst()) {
      case null -> null;
      case Integer number -> ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
      case Long number -> ByteBuffer.allocate(Long.BYTES).putLong(number).array();
      case Double number -> ByteBuffer.allocate(Double.BYTES).putDouble(number).array();
      case ByteBuffer bytes -> Utils.toArray(bytes);
      case Object text -> text.toString().getBytes(UTF_8);
    };
  }
}
