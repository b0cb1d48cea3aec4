package io.milena.sql.format;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Typed;
import io.milena.schema.mapping.ConnectJson;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The formats JSON, JSON_SR, AVRO and PROTOBUF, and the envelope of Connect's JsonConverter. */
final class StructuredCodec implements FieldsCodec {
  /** The magic byte and schema ID before a JSON_SR payload, which the format JSON skips. */
  private static final int SCHEMA_ID_PREFIX_BYTES = 5;

  /** The cache of readers is cleared when it has this many. */
  private static final int READERS_MAX = 1_000;

  /** A schema, and the record or message in it. */
  private record Writer(Object schemaId, String name) {}

  private final Layout layout;
  private final SchemaLookup schemas;
  private final JsonReader json;
  private final JsonWriter jsonWriter;
  private final TypedWriter writer;
  private final ConnectJson envelopes = new ConnectJson();
  private final Map<Writer, Function<byte[], @Nullable Object>> readers = new HashMap<>();
  private @Nullable DataType envelopeType;
  private @Nullable TypedReader envelopeReader;
  private final Map<String, List<DataType>> versions = new HashMap<>();

  StructuredCodec(Layout layout, SchemaLookup schemas) {
    this.layout = layout;
    this.schemas = schemas;
    this.json = new JsonReader(layout.outerType(), layout.columnDepth());
    this.jsonWriter = new JsonWriter(layout.type());
    this.writer = new TypedWriter(layout, schemas);
  }

  /** Returns the envelope of Connect's JsonConverter, or null if the data is anything else. */
  static @Nullable JsonNode envelope(byte[] data) {
    return mayBeEnvelope(data) ? ConnectJson.envelope(ByteBuffer.wrap(data)) : null;
  }

  /** This runs for every record, and the first letter of the first field rules out most of them. */
  private static boolean mayBeEnvelope(byte[] data) {
    return data.length > 2
        && (data[1] == '"'
            ? data[2] == 's' || data[2] == 'p'
            : data[0] == '{' || Character.isWhitespace(data[0]));
  }

  @Override
  public @Nullable List<?> decode(byte[] data, Header[] headers) {
    Object value = read(data, headers);
    for (int i = 0; i < layout.path().size() && value != null; i++) {
      value = ((List<?>) value).getFirst();
    }
    return value == null || layout.isWrapped() ? (List<?>) value : List.of(value);
  }

  @Override
  public @Nullable String otherField() {
    return layout.isInferred() && layout.path().isEmpty() ? json.otherField() : null;
  }

  private @Nullable Object read(byte[] data, Header[] headers) {
    if (layout.format().hasSchema()) {
      return readWithSchema(data, headers);
    }
    Typed payload =
        layout.envelope() != Layout.Enveloping.NEVER && mayBeEnvelope(data)
            ? envelopes.read(data)
            : null;
    if (payload != null) {
      return read(payload);
    } else if (layout.envelope() == Layout.Enveloping.ALWAYS) {
      throw new InvalidPayloadException("it is not JSON with a schema and a payload");
    }
    return json.read(
        data, data.length > SCHEMA_ID_PREFIX_BYTES && data[0] == 0 ? SCHEMA_ID_PREFIX_BYTES : 0);
  }

  /** Each record is converted with its own schema, because the scale of a decimal can change. */
  private @Nullable Object read(Typed payload) {
    if (envelopeReader == null || !payload.type().equals(envelopeType)) {
      envelopeType = payload.type();
      envelopeReader = reader(envelopeType, List::of);
    }
    return envelopeReader.read(payload.value());
  }

  private @Nullable Object readWithSchema(byte[] data, Header[] headers) {
    Envelope envelope =
        Envelope.of(ByteBuffer.wrap(data), headers, layout.isKey())
            .orElseThrow(() ->
                new InvalidPayloadException(
                    "it has no schema ID, which the format " + layout.format() + " requires"));
    LoadedSchema schema = schemas.of(layout.topic(), envelope);
    if (SchemaLookup.formatOf(schema) != layout.format()) {
      throw new InvalidPayloadException(
          "schema %s has the format %s instead of %s"
              .formatted(envelope.schema(), SchemaLookup.formatOf(schema), layout.format()));
    }
    Envelope.Payload payload = envelope.open(schema.codec());
    if (readers.size() == READERS_MAX) {
      readers.clear();
      versions.clear();
    }
    return readers
        .computeIfAbsent(
            new Writer(
                envelope.guid() == null ? envelope.id() : envelope.guid(), payload.codec().name()),
            _ -> resolve(schema, payload.codec()))
        .apply(Utils.toArray(payload.bytes()));
  }

  private Function<byte[], @Nullable Object> resolve(LoadedSchema schema, Codec message) {
    ValueCodec codec = SchemaLookup.values(schema, message);
    TypedReader reader =
        reader(codec.type(), () -> versions.computeIfAbsent(message.name(), this::versions));
    return payload -> reader.read(codec.decode(payload));
  }

  /** A rejection is returned as a reader too, so that it is cached. */
  private TypedReader reader(DataType written, Supplier<List<DataType>> known) {
    try {
      if (isChangeEvent(written)) {
        SqlType event = new SqlType.Struct(List.of(new SqlType.Field("after", layout.type())));
        TypedReader row = TypedReader.of(written, event, known, 1);
        return value -> ((List<?>) requireNonNull(row.convert(value))).getFirst();
      } else if (isKeyOfOneField(written)) {
        TypedReader field =
            onlyColumn(((Shape.Struct) written.shape()).fields().getFirst().type(), List::of);
        return key -> field.read(((List<?>) key).getFirst());
      } else if (hasOtherKeyFields(written)) {
        OutgrownValue value =
            new OutgrownValue("its fields are not the key columns", SchemaTypes.of(written));
        return _ -> Collections.nCopies(layout.columns().size(), value);
      } else if (!layout.isWrapped() && layout.path().isEmpty()) {
        return onlyColumn(written, known);
      }
      return TypedReader.of(written, layout.outerType(), known, layout.columnDepth());
    } catch (InvalidPayloadException mismatch) {
      return _ -> {
        throw mismatch;
      };
    }
  }

  private TypedReader onlyColumn(DataType written, Supplier<List<DataType>> known) {
    TypedReader reader = TypedReader.of(written, layout.type(), known, -1);
    return value -> {
      try {
        return reader.convert(value);
      } catch (InvalidPayloadException invalid) {
        if (OutgrownValue.orInvalid(
                String.valueOf(invalid.getMessage()), value, written, layout.type())
            instanceof OutgrownValue outgrown) {
          return outgrown;
        }
        throw invalid;
      }
    };
  }

  /**
   * Rows whose keys differ only in a new field of a captured primary key would replace each other.
   */
  private boolean hasOtherKeyFields(DataType written) {
    return layout.isKey()
        && layout.isInferred()
        && layout.isWrapped()
        && layout.path().isEmpty()
        && written.shape() instanceof Shape.Struct key
        && key.fields().size() > layout.columns().size();
  }

  /**
   * Returns whether declared columns describe the row in one of Debezium's change events, and not
   * the event.
   */
  private boolean isChangeEvent(DataType written) {
    return !layout.isKey()
        && !layout.isInferred()
        && layout.isWrapped()
        && written.shape() instanceof Shape.Struct event
        && TopicInference.EVENT_FIELDS.stream().allMatch(name -> event.indexOf(name) >= 0)
        && layout.columns().stream()
            .anyMatch(column -> StructReader.named(event.fields(), column.name()).isEmpty())
        && layout.columns().stream()
            .noneMatch(column -> column.name().matches("(?i)before|after|op"));
  }

  /**
   * Returns whether the only key column is the only field of a struct, as with a captured primary
   * key. A STRING with another name holds the whole struct as JSON instead.
   */
  private boolean isKeyOfOneField(DataType written) {
    return layout.isKey()
        && !layout.isWrapped()
        && layout.type().isOrdered()
        && written.logical() == null
        && written.shape() instanceof Shape.Struct struct
        && struct.fields().size() == 1
        && (layout.type() != SqlType.Primitive.STRING
            || StructReader.named(struct.fields(), layout.columns().getFirst().name()).isPresent());
  }

  /** Returns the types that the recent versions of the subject have for a record or message. */
  private List<DataType> versions(String name) {

    List<DataType> types = new ArrayList<>();
    for (LoadedSchema version : schemas.versions(layout.topic(), layout.isKey())) {
      try {
        types.add(
            SchemaLookup.values(
                    version,
                    layout.format() == Format.PROTOBUF
                        ? version.codec().message(name)
                        : version.codec())
                .type());
      } catch (InvalidPayloadException _) {
        // This version lacks the message.
      }
    }
    return types;
  }

  @Override
  public byte @Nullable [] encode(List<?> values) {
    Object value = layout.isWrapped() ? values : values.getFirst();
    if (value == null) {
      return null;
    }
    return layout.format().hasSchema() ? writer.write(value) : jsonWriter.write(value);
  }

  @Override
  public void registerSchema() {
    if (layout.format().hasSchema()) {
      writer.register();
    }
  }

  @Override
  public void checkRegistration() {
    if (layout.format().hasSchema()) {
      writer.check();
    }
  }
}
