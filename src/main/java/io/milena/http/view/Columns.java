package io.milena.http.view;

import com.fasterxml.jackson.core.JsonGenerator;
import io.milena.common.notation.FieldCondition;
import io.milena.common.notation.FieldFilterParser;
import io.milena.common.notation.InputException;
import io.milena.http.HttpFailure;
import io.milena.storage.batch.OversizedRecordException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * The fields of a record's value that a reader has chosen to receive separately, even if the value
 * is truncated.
 */
public record Columns(List<FieldCondition> fields) {
  private static final int COUNT_MAX = 12;
  private static final int CELL_BYTES_MAX = 256;

  /**
   * Parses comma-separated paths, which have the syntax of field filters.
   *
   * @throws HttpFailure with status 400 if a path is invalid or there are too many
   */
  public static Columns parse(String paths) {
    List<String> all = Stream.of(paths.split(",")).filter(path -> !path.isBlank()).toList();
    if (all.size() > COUNT_MAX) {
      throw HttpFailure.badRequest("Too many columns: choose at most " + COUNT_MAX);
    }
    return new Columns(all.stream().map(Columns::field).toList());
  }

  private static FieldCondition field(String path) {
    try {
      return FieldFilterParser.column(path);
    } catch (InputException invalid) {
      throw HttpFailure.badRequest(String.valueOf(invalid.getMessage()));
    }
  }

  /**
   * Writes the array {@code columns} with the JSON text of each field, or null for an absent field.
   */
  public void write(DecodedRecord record, JsonGenerator json) throws IOException {
    if (fields.isEmpty()) {
      return;
    }
    ByteBuffer value;
    try {
      value = record.value().bytes();
    } catch (OversizedRecordException _) {
      value = null; // The record's valueError has the reason.
    }
    json.writeArrayFieldStart("columns");
    for (FieldCondition field : fields) {
      ByteBuffer cell = value == null ? null : record.asShown(field).find(value);
      if (cell == null) {
        json.writeNull();
      } else if (cell.remaining() <= CELL_BYTES_MAX) {
        json.writeString(Utils.utf8(cell));
      } else {
        json.writeString(Utils.utf8(cell, CELL_BYTES_MAX).replaceFirst("\uFFFD$", "") + "...");
      }
    }
    json.writeEndArray();
  }
}
