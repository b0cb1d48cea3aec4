package io.milena.http.produce;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StrictJson;
import io.milena.http.HttpFailure;
import io.milena.http.JsonDocument;
import java.io.IOException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ProduceSocket} message: a record, or the reason why it is invalid.
 *
 * @param id the ID supplied by the client, or null
 * @param record null if the message was rejected
 * @param rejection the error, or null if the record is valid
 */
record ProduceMessage(
    @Nullable JsonNode id, @Nullable NewRecord record, @Nullable HttpFailure rejection) {

  /** The size assumed for the error of a rejected message. */
  private static final int REJECTED_BYTES = 500;

  long sizeBytes() {
    return record == null ? REJECTED_BYTES : record.sizeBytes();
  }

  static ProduceMessage parse(byte[] source) {
    Id id = new Id(source);
    try {
      NewRecord record = JsonRecord.read(source, "the message", id);
      return new ProduceMessage(id.value, record, null);
    } catch (InputException e) {
      return new ProduceMessage(id.value, null, HttpFailure.of(e));
    }
  }

  /** Parses {@code id}, the only field that a message has in addition to a record's. */
  private static final class Id implements JsonRecord.ExtraFieldHandler {

    private final byte[] source;
    private @Nullable JsonNode value;

    Id(byte[] source) {
      this.source = source;
    }

    @Override
    public boolean take(String name, JsonParser json) throws IOException {
      if (!name.equals("id")) {
        return false;
      }
      value = JsonDocument.parse(Utils.toArray(StrictJson.raw(json, source)));
      return true;
    }
  }
}
