package io.milena.sql.format;

import io.milena.sql.model.Format;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;

/** The values of a stream or table that has only key columns. Their content is ignored. */
record NoColumnsCodec(Format format) implements FieldsCodec {
  @Override
  public List<?> decode(byte[] data, Header[] headers) {
    return List.of();
  }

  /** A row needs a value, because a record without one is a deletion. */
  @Override
  public byte[] encode(List<?> values) {
    return Utils.utf8(format == Format.JSON ? "{}" : "");
  }
}
