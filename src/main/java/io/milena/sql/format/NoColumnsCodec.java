package io.milena.sql.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.sql.model.Format;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The values of a stream or table that has only key columns. Their content is ignored. */
record NoColumnsCodec(Format format, boolean readsEnvelopes) implements FieldsCodec {
  @Override
  public @Nullable List<?> decode(byte[] data, Header[] headers) {
    JsonNode envelope = readsEnvelopes ? StructuredCodec.envelope(data) : null;
    return envelope != null && envelope.path("payload").isNull() ? null : List.of();
  }

  /** A row needs a value, because a record without one is a deletion. */
  @Override
  public byte[] encode(List<?> values) {
    return Utils.utf8(format == Format.JSON ? "{}" : "");
  }
}
