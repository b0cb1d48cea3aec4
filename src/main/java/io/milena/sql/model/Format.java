package io.milena.sql.model;

/** The serialization formats of keys and values, under their names in a WITH clause. */
public enum Format {
  /** No data. A stream without key columns can have this key format. */
  NONE,
  /** One primitive value, as Kafka's standard serializers write it. */
  KAFKA,
  DELIMITED,
  JSON,
  /** JSON with a JSON Schema in the schema registry. */
  JSON_SR,
  AVRO,
  PROTOBUF;

  /** Returns whether the schema registry has the columns of this format. */
  public boolean hasSchema() {
    return this == JSON_SR || this == AVRO || this == PROTOBUF;
  }
}
