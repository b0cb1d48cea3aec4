package io.milena.sql.format;

import io.milena.sql.model.Format;

/** The ways in which JSON represents bytes, dates and times. */
public enum JsonStyle {
  /** JSON and JSON_SR records: Base64, and days or milliseconds since the epoch. */
  RECORD,
  /** Readable Avro: one character per byte, and ISO 8601. */
  AVRO,
  /** Readable Protobuf: Base64 and ISO 8601. */
  PROTOBUF,
  /** Query results: Base64, and ISO 8601 without a time zone, as in ksqlDB's REST API. */
  RESULT;

  static JsonStyle of(Format format) {
    return switch (format) {
      case AVRO -> AVRO;
      case PROTOBUF -> PROTOBUF;
      default -> RECORD;
    };
  }
}
