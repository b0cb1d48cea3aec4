package io.milena.schema.mapping;

/** A departure from the usual mapping between a format and the types. */
public enum Convention {
  /** Payloads are not validated beyond what decoding and encoding need. */
  UNVALIDATED,
  /** Derived Avro schemas have no {@code connect.*} properties. */
  NO_METADATA,
  /** Protobuf's wrappers are read as structs, rather than as optional values. */
  WRAPPER_STRUCTS,
  /** The other messages of {@code google.protobuf} are read as structs, rather than as JSON. */
  WELL_KNOWN_STRUCTS,
  /** Derived Protobuf schemas have wrappers for optional values. */
  NULLS_AS_WRAPPERS,
  /** Derived Protobuf schemas do not declare fields as {@code optional}. */
  NULLS_AS_ZEROS,
  /** Derived Protobuf schemas have {@code map} fields for string keys, which hold no null. */
  NATIVE_MAPS,
  /** Derived JSON Schemas allow no undeclared properties. */
  CLOSED_OBJECTS,
  /** JSON Schemas express optionality with {@code required}, rather than by allowing null. */
  REQUIRED_LIST,
  /** JSON has an exponent for decimals below 0.000001, as Jackson writes them. */
  DECIMAL_EXPONENTS,
  /** Derived JSON Schemas have decimals in Base64, rather than as numbers. */
  BASE64_DECIMALS
}
