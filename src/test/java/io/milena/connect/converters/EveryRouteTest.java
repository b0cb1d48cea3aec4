package io.milena.connect.converters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.data.RandomTypes;
import io.milena.schema.data.Typed;
import io.milena.schema.mapping.SchemaText;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ParsedSchema;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends random values from each format through each interface into each format. A value must return
 * exactly or be rejected, and most must return.
 */
class EveryRouteTest {
  private static final int VALUES = 4;

  /** The reasons for which a valid value may be rejected. Avro has none. */
  static final String LIMITATIONS =
      "(?s).*(Protobuf cannot express|years 1 to 9999|out of range for a time of day|the value is"
          + " null|JSON cannot express the number|Time values must use).*";

  /** A key or value with its schema. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Stored(LoadedSchema schema, byte[] bytes) {
    Envelope.Payload payload(Codec codec) {
      return Envelope.of(ByteBuffer.wrap(bytes), new Header[0], false).orElseThrow().open(codec);
    }

    Typed decode() {
      ValueCodec codec = ValueCodec.of(schema.schema(), schema.codec(), Set.of());
      return new Typed(codec.type(), codec.decode(Utils.toArray(payload(schema.codec()).bytes())));
    }
  }

  private final Map<String, OfflineConverter> converters = new HashMap<>();
  private final Map<String, LoadedSchema> schemas = new HashMap<>();

  @ParameterizedTest
  @ValueSource(strings = {"model", "text", "readable text", "converters", "envelope"})
  @Seeded
  void aValueReturnsExactlyOrIsRejected(String route) {
    int sent = 0;
    int returned = 0;
    for (long seed : Seeds.range(20)) {
      RandomTypes random = new RandomTypes(seed, route.equals("model") || route.endsWith("text"));
      DataType type = random.struct(2);
      for (int i = 0; i < VALUES; i++) {
        Typed original = new Typed(type, random.value(type));
        for (String from : ParsedSchema.TYPES) {
          for (String to : ParsedSchema.TYPES) {
            Typed arrived = sendOrReject(original, route, from, to);
            sent++;
            if (arrived != null) {
              returned++;
              assertThat(Conversion.EXACT.apply(arrived.value(), arrived.type(), type))
                  .as("seed %d, value %d, from %s to %s", seed, i, from, to)
                  .isEqualTo(original.value());
            }
          }
        }
      }
      schemas.clear();
    }
    assertThat(returned).as("values that returned").isGreaterThan(sent / 2);
  }

  private Typed sendOrReject(Typed original, String route, String from, String to) {
    try {
      return send(store(original, from), route, to).decode();
    } catch (InvalidPayloadException | DataException rejected) {
      assertThat(rejected).hasMessageMatching(LIMITATIONS);
      return null;
    }
  }

  private Stored send(Stored stored, String route, String to) {
    if (route.equals("model")) {
      return store(stored.decode(), to);
    } else if (route.endsWith("text")) {
      Codec codec = route.equals("text") ? stored.schema.codec() : stored.schema.codec().readable();
      return store(
          new Stored(stored.schema, Envelope.write(1, codec, stored.payload(codec).json()))
              .decode(),
          to);
    }
    SchemaAndValue data =
        converter(stored.schema.type()).readWithSchema(stored.schema, stored.bytes);
    if (route.equals("envelope")) {
      try (ExactJsonConverter json = new ExactJsonConverter()) {
        json.configure(Map.of(), false);
        data = json.toConnectData("t", json.fromConnectData("t", data.schema(), data.value()));
      }
    }
    LoadedSchema schema = parse(to, converter(to).schemaText(data.schema()));
    return new Stored(schema, converter(to).write(schema, data.schema(), data.value()));
  }

  private Stored store(Typed data, String format) {
    LoadedSchema schema = parse(format, SchemaText.of(format, data.type(), Set.of(), null));
    ValueCodec codec = ValueCodec.of(schema.schema(), schema.codec(), Set.of());
    byte[] payload = codec.encode(Conversion.EXACT.apply(data.value(), data.type(), codec.type()));
    return new Stored(schema, Envelope.wrap(1, schema.codec(), payload));
  }

  /** A derived schema must pass the checks for new schemas, so a failure is not a rejection. */
  private LoadedSchema parse(String format, String text) {
    return schemas.computeIfAbsent(
        text,
        _ -> {
          assertThatCode(() -> ParsedSchema.of(format, text, List.of(), true))
              .as(text)
              .doesNotThrowAnyException();
          return LoadedSchema.parse(1, format, text, List.of());
        });
  }

  private OfflineConverter converter(String format) {
    return converters.computeIfAbsent(format, OfflineConverter::new);
  }
}
