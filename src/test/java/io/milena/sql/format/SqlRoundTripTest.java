package io.milena.sql.format;

import static io.milena.sql.format.InMemorySchemas.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.data.RandomTypes;
import io.milena.schema.mapping.SchemaText;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends random values from each format through SQL to each format. They return exactly, or are
 * rejected.
 */
class SqlRoundTripTest {
  private static final List<Format> RESULT_FORMATS =
      List.of(Format.JSON, Format.JSON_SR, Format.AVRO, Format.PROTOBUF);

  private int copied;
  private int rejected;

  @ParameterizedTest
  @ValueSource(strings = {"AVRO", "PROTOBUF", "JSON"})
  @Seeded
  void aValueReturnsExactlyOrIsRejected(String format) {
    for (long seed : Seeds.range(40)) {
      RandomTypes random = new RandomTypes(seed, false);
      DataType type = random.struct(2);
      InMemorySchemas schemas = new InMemorySchemas();
      String text;
      try {
        text = SchemaText.of(format, type, Set.of(), null);
      } catch (InvalidPayloadException _) {
        continue; // Protobuf cannot express nested arrays.
      }
      LoadedSchema schema = schemas.register("t", false, format, text);
      ValueCodec values = SchemaLookup.values(schema, schema.codec());
      Definition source = TopicInference.infer("t", false, List.of(), schemas);
      for (int i = 0; i < 5; i++) {
        byte[] payload;
        try {
          payload = values.encode(Conversion.EXACT.apply(random.value(type), type, values.type()));
        } catch (InvalidPayloadException _) {
          continue; // The format itself cannot hold the value.
        }
        RowCodec.Decoded decoded =
            new RowCodec(source, schemas)
                .decode(record(null, Envelope.wrap(schema.id(), schema.codec(), payload)));
        if (decoded.defect() != null) {
          rejected++;
          continue;
        }
        for (Format result : RESULT_FORMATS) {
          List<?> row = through(result, source, decoded.row(), schemas);
          if (row != null) {
            byte[] copy = new RowCodec(source, schemas).encode(row, false).value();
            byte[] copiedPayload =
                Utils.toArray(
                    Envelope.of(ByteBuffer.wrap(copy), new Header[0], false)
                        .orElseThrow()
                        .open(schema.codec())
                        .bytes());
            assertThat(comparable(values.decode(copiedPayload)))
                .as("seed %d, through %s", seed, result)
                .isEqualTo(comparable(values.decode(payload)));
            copied++;
          }
        }
      }
    }
    assertThat(copied).isGreaterThan(2 * rejected);
  }

  /**
   * Returns a row after a query has written it and another has read it, or null if it cannot be
   * written.
   */
  private List<?> through(Format format, Definition source, List<?> row, InMemorySchemas schemas) {
    Definition result =
        new Definition(
            "r",
            source.kind(),
            "r" + format,
            source.columns(),
            Format.NONE,
            format,
            source.formatOptions(),
            null,
            null);
    byte[] written;
    try {
      written = new RowCodec(result, schemas).encode(row, false).value();
    } catch (InvalidPayloadException _) {
      rejected++;
      return null;
    }
    RowCodec.Decoded decoded = new RowCodec(result, schemas).decode(record(null, written));
    assertThat(decoded.defect()).as("the defect of %s in %s", row, format).isNull();
    return decoded.row();
  }

  /** SQL keeps the value of a decimal without a precision, but not its trailing zeros. */
  private static Object comparable(Object value) {
    return switch (value) {
      case BigDecimal number -> number.stripTrailingZeros();
      case List<?> list -> list.stream().map(SqlRoundTripTest::comparable).toList();
      case Map<?, ?> map -> {
        Map<Object, Object> entries = new HashMap<>();
        map.forEach((key, item) -> entries.put(key, comparable(item)));
        yield entries;
      }
      case null, default -> value;
    };
  }
}
