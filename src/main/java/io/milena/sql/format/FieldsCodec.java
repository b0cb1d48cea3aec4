package io.milena.sql.format;

import java.util.List;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the key or the value of a record and the columns that it holds. Malformed input
 * causes an {@link InvalidPayloadException}. Implementations are not thread-safe.
 */
interface FieldsCodec {

  /**
   * Returns one value for each column, which can be an {@link io.milena.schema.data.InvalidValue}
   * or an {@link OutgrownValue}, or null if the data represents the absence of a row.
   */
  @Nullable List<?> decode(byte[] data, Header[] headers);

  /**
   * Returns the name of a field of the last decoded data that the inferred columns lack, if it has
   * one.
   */
  default @Nullable String otherField() {
    return null;
  }

  /** Encodes one value for each column. Returns null if the format represents them as no data. */
  byte @Nullable [] encode(List<?> values);

  /** Registers the schema that {@link #encode} uses, if the format has one. */
  default void registerSchema() {}

  /** Fails as {@link #registerSchema} would, but registers nothing. */
  default void checkRegistration() {}
}
