package io.milena.sql.format;

/** The ways in which JSON represents dates and times. Bytes are always in Base64. */
public enum JsonStyle {
  /** Records: days since the epoch, or milliseconds with a fraction if it is needed. */
  RECORD,
  /** Query results: ISO 8601 without a time zone, as in ksqlDB's REST API. */
  RESULT
}
