package io.milena.cli.records;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import io.milena.common.notation.FieldCondition;
import io.milena.common.notation.FieldExport;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonKey;
import io.milena.common.notation.StrictJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Makes each JSON document the value of a record, byte for byte.
 *
 * @param key the key of all records, if there is no key field
 * @param hasKeySchema whether the key stays JSON, because a schema encodes it
 */
@SuppressWarnings("ArrayRecordComponent") // It is never compared.
record JsonDocuments(
    Destination destination,
    byte @Nullable [] key,
    @Nullable FieldCondition keyField,
    boolean hasKeySchema)
    implements JsonInput.Parser {

  @Override
  public ProducerRecord<byte[], byte[]> read(byte[] json, long line) {
    StrictJson.require(json, "it", line);
    return destination.of(keyField == null ? key : keyIn(json, keyField), json);
  }

  private byte[] keyIn(byte[] json, FieldCondition field) {
    requireUniqueFields(json);
    ByteBuffer found = field.find(ByteBuffer.wrap(json));
    String text = FieldExport.cell(found);
    if (found == null || text == null) {
      throw new InputException("the key field %s is missing or null".formatted(field.path()));
    }
    return !hasKeySchema && found.get(found.position()) == '"'
        ? Utils.utf8(text)
        : Utils.toArray(JsonKey.of(found));
  }

  /** Readers disagree about which value a repeated field has. */
  private static void requireUniqueFields(byte[] json) {
    try (JsonParser parser = StrictJson.parser(ByteBuffer.wrap(json))) {
      parser.enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION).nextToken();
      parser.skipChildren();
    } catch (JsonParseException repeated) {
      throw new InputException(
          "its key is ambiguous (%s): remove one of the two"
              .formatted(repeated.getOriginalMessage()));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }
}
