package io.milena.connect.search;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.connect.transforms.PlainJson;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/** Writes records as the lines of a {@code _bulk} request. */
final class BulkActions {

  /** For a longer one the engine refuses the whole request. */
  private static final int ID_BYTES_MAX = 512;

  private final PlainJson json = new PlainJson();
  private final String index;
  private final boolean isKeyIgnored;

  BulkActions(SearchSettings settings) {
    index = settings.getString(SearchSettings.INDEX);
    isKeyIgnored = settings.getBoolean(SearchSettings.KEY_IGNORE);
  }

  /**
   * The lines for a record. Its offset is the document's version, so that one that comes again
   * cannot replace a later one. It can replace itself: after a reset, with other transforms.
   *
   * @throws DataException if it can be no document
   */
  String of(SinkRecord record) {
    ObjectNode action = JsonNodeFactory.instance.objectNode();
    action
        .putObject(record.value() == null ? "delete" : "index")
        .put("_index", index.replace("{topic}", record.topic().toLowerCase(Locale.ROOT)))
        .put("_id", id(record))
        .put("version", record.originalKafkaOffset())
        .put("version_type", "external_gte");
    return record.value() == null ? action + "\n" : action + "\n" + document(record) + "\n";
  }

  private String document(SinkRecord record) {
    String document = json.of(record.valueSchema(), record.value());
    if (!document.startsWith("{")) {
      throw new DataException(
          "the value has no fields, as a document must: read JSON with JsonConverter, or wrap it"
              + " with the transform HoistField");
    }
    return document;
  }

  private String id(SinkRecord record) {
    if (isKeyIgnored || record.key() == null) {
      return record.originalTopic()
          + "+"
          + record.originalKafkaPartition()
          + "+"
          + record.originalKafkaOffset();
    }
    String id = text(record.keySchema(), record.key());
    if (id.isEmpty() || Utils.utf8Length(id) > ID_BYTES_MAX) {
      throw new DataException(
          "the key is no id of a document, which has 1 to %d bytes: choose another, or set key.ignore = true"
              .formatted(ID_BYTES_MAX));
    }
    return id;
  }

  /** A key of one field is that field; one of several is their JSON. */
  private String text(@Nullable Schema schema, @Nullable Object key) {
    return switch (key) {
      case String text -> text;
      case byte[] bytes -> Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
      case ByteBuffer bytes -> text(schema, Utils.toArray(bytes));
      case Struct row when row.schema().fields().size() == 1 -> {
        Field only = row.schema().fields().getFirst();
        yield text(only.schema(), row.get(only));
      }
      case Map<?, ?> fields when fields.size() == 1 ->
          text(null, fields.values().iterator().next());
      case null, default -> json.of(schema, key);
    };
  }
}
