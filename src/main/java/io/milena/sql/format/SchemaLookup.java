package io.milena.sql.format;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ProtobufSchema;
import io.milena.sql.model.Format;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The operations of the schema registry that formats need. Subjects are named after topics. */
public interface SchemaLookup {

  /** Returns the codec for the values of a schema, or of one of its Protobuf messages. */
  static ValueCodec values(LoadedSchema schema, Codec message) {
    return ValueCodec.of(schema.schema(), message, Set.of());
  }

  /** Returns the format whose records use a schema. */
  static Format formatOf(LoadedSchema schema) {
    return switch (schema.schema()) {
      case AvroSchema _ -> Format.AVRO;
      case ProtobufSchema _ -> Format.PROTOBUF;
      case JsonSchema _ -> Format.JSON_SR;
    };
  }

  /** Returns the latest schema of a topic's keys or values. */
  Optional<LoadedSchema> latest(String topic, boolean isKey);

  /** Returns the latest schema of a topic's keys or values, and its recent versions. */
  List<LoadedSchema> versions(String topic, boolean isKey);

  /**
   * Returns the schema that a key or value refers to.
   *
   * @throws InvalidPayloadException if the registry has no such schema. Any other exception means
   *     that the registry is unavailable, which is not the record's fault
   */
  LoadedSchema of(String topic, Envelope envelope);

  /**
   * Registers a schema for a topic's keys or values.
   *
   * @param type AVRO, PROTOBUF or JSON
   * @throws InvalidPayloadException if the registry rejects the schema
   */
  LoadedSchema register(String topic, boolean isKey, String type, String text);

  /** Fails as {@link #register} would, but registers nothing. */
  void check(String topic, boolean isKey, String type, String text);
}
