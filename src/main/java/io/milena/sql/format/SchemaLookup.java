package io.milena.sql.format;

import io.milena.common.Clock;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import io.milena.sql.model.Format;
import java.util.List;
import java.util.Optional;

/** The operations of the schema registry that formats need. Subjects are named after topics. */
public interface SchemaLookup {

  /**
   * A schema in the registry.
   *
   * @param codec converts payloads to and from readable JSON, with the declared field names
   */
  record Entry(int id, ParsedSchema schema, Codec codec) {

    /** Creates an entry with the codec of the schema. */
    public static Entry of(int id, ParsedSchema schema) {
      return new Entry(id, schema, Codec.of(schema, Clock.system()).readable().withDeclaredNames());
    }

    /** Returns the format whose records use this schema. */
    public Format format() {
      return switch (schema) {
        case AvroSchema _ -> Format.AVRO;
        case ProtobufSchema _ -> Format.PROTOBUF;
        case JsonSchema _ -> Format.JSON_SR;
      };
    }
  }

  /** Returns the latest schema of a topic's keys or values. */
  Optional<Entry> latest(String topic, boolean isKey);

  /** Returns the latest schema of a topic's keys or values, and its recent versions. */
  List<Entry> versions(String topic, boolean isKey);

  /**
   * Returns the schema that a key or value refers to.
   *
   * @throws InvalidPayloadException if the registry has no such schema. Any other exception means
   *     that the registry is unavailable, which is not the record's fault
   */
  Entry of(String topic, Envelope envelope);

  /**
   * Registers a schema for a topic's keys or values.
   *
   * @param type AVRO, PROTOBUF or JSON
   * @throws InvalidPayloadException if the registry rejects the schema
   */
  Entry register(String topic, boolean isKey, String type, String text);

  /** Fails as {@link #register} would, but registers nothing. */
  void check(String topic, boolean isKey, String type, String text);
}
