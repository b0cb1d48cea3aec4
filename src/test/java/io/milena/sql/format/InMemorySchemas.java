package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.Clock;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

/** A schema registry that accepts every valid schema. */
final class InMemorySchemas implements SchemaLookup {

  private final List<LoadedSchema> byId = new ArrayList<>();
  private final Map<String, List<LoadedSchema>> versions = new HashMap<>();

  @Override
  public Optional<LoadedSchema> latest(String topic, boolean isKey) {
    return versions(topic, isKey).stream().findFirst();
  }

  @Override
  public List<LoadedSchema> versions(String topic, boolean isKey) {
    return versions.getOrDefault(topic + isKey, List.of());
  }

  @Override
  public LoadedSchema of(String topic, Envelope envelope) {
    if (envelope.id() < 1 || envelope.id() > byId.size()) {
      throw new InvalidPayloadException("no schema " + envelope.id());
    }
    return byId.get(envelope.id() - 1);
  }

  @Override
  public LoadedSchema register(String topic, boolean isKey, String type, String text) {
    try {
      byId.add(parseStrictly(byId.size() + 1, type, text));
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException(invalid.getMessage() + " in " + text);
    }
    versions.computeIfAbsent(topic + isKey, _ -> new ArrayList<>()).addFirst(byId.getLast());
    return byId.getLast();
  }

  @Override
  public void check(String topic, boolean isKey, String type, String text) {}

  int count() {
    return byId.size();
  }

  /** Registers a schema for the values of topic "t", and encodes JSON with it. */
  byte[] value(String type, String schema, String json) {
    LoadedSchema entry = register("t", false, type, schema);
    return Envelope.write(entry.id(), entry.codec().readable(), json);
  }

  static ConsumerRecord<byte[], byte[]> record(byte[] key, byte[] value) {
    return new ConsumerRecord<>(
        "t",
        1,
        2,
        3,
        TimestampType.CREATE_TIME,
        -1,
        -1,
        key,
        value,
        new RecordHeaders(),
        Optional.empty());
  }

  static ConsumerRecord<byte[], byte[]> record(String key, String value) {
    return record(
        key == null ? null : key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
  }

  /** Decodes a record, and returns the declared columns except the headers as a JSON object. */
  String decode(Definition definition, ConsumerRecord<byte[], byte[]> record) {
    RowCodec.Decoded decoded = new RowCodec(definition, this).decode(record);
    if (decoded.defect() != null
        && decoded
                .defect()
                .reasonFor(IntStream.range(0, definition.columns().size()).boxed().collect(toSet()))
            instanceof String reason) {
      throw new InvalidPayloadException(reason);
    }
    ObjectNode row = JsonNodeFactory.instance.objectNode();
    for (int i = 0; i < definition.columns().size(); i++) {
      Column column = definition.columns().get(i);
      if (column.role() != Column.Role.SYSTEM) {
        row.set(
            column.name(),
            JsonValues.toJson(decoded.row().get(i), column.type(), JsonStyle.RESULT));
      }
    }
    return (decoded.isTombstone() ? "-" : "") + JsonValues.toText(row).replace('"', '\'');
  }

  private static LoadedSchema parseStrictly(int id, String type, String text)
      throws InvalidSchemaException {
    ParsedSchema schema = ParsedSchema.of(type, text, List.of(), true);
    return new LoadedSchema(id, type, schema, Codec.of(schema, Clock.system()));
  }
}
