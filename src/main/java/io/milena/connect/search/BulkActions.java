package io.milena.connect.search;

import io.milena.connect.transforms.PlainJson;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/** Converts records to the actions of a {@code _bulk} request. */
final class BulkActions {

  /** The maximum size of a document ID. A longer ID makes the engine reject the whole request. */
  private static final int ID_BYTES_MAX = 512;

  private final PlainJson json = new PlainJson();
  private final String index;
  private final boolean isKeyIgnored;
  private final boolean isPrefixed;
  private final boolean isMerged;
  private final boolean isReadable;
  private final String onTombstone;

  BulkActions(SearchSettings settings) {
    index = settings.getString(SearchSettings.INDEX);
    isKeyIgnored = settings.getBoolean(SearchSettings.KEY_IGNORE);
    isPrefixed = settings.getString(SearchSettings.SHARING).equals("prefix");
    isMerged = settings.getString(SearchSettings.WRITE_METHOD).equalsIgnoreCase("upsert");
    isReadable = settings.isReadable();
    onTombstone = settings.getString(SearchSettings.NULL_VALUES);
  }

  /**
   * Returns the write for a record, or nothing for a tombstone that the settings filter out. The
   * version is the record's offset, so a delayed request cannot replace a later record.
   *
   * @throws DataException if the record cannot be written
   */
  Optional<BulkAction> of(SinkRecord record) {
    if (isIgnored(record)) {
      return Optional.empty();
    }
    if (record.value() == null) {
      requireDeletable(record);
    }
    return Optional.of(
        new BulkAction(
            new BulkAction.Document(
                index.replace("{topic}", record.topic().toLowerCase(Locale.ROOT)), id(record)),
            record.value() == null ? null : document(record),
            isMerged ? OptionalLong.empty() : OptionalLong.of(record.originalKafkaOffset())));
  }

  boolean isIgnored(SinkRecord record) {
    return record.value() == null && onTombstone.equalsIgnoreCase("ignore");
  }

  private void requireDeletable(SinkRecord tombstone) {
    if (onTombstone.equalsIgnoreCase("fail")) {
      throw new DataException("the record is a tombstone, and behavior.on.null.values is fail");
    }
    if (isKeyIgnored || tombstone.key() == null) {
      throw new DataException(
          "the tombstone cannot delete a document, because %s: use keys as document IDs, or set behavior.on.null.values = ignore"
              .formatted(isKeyIgnored ? "key.ignore is true" : "it has no key"));
    }
  }

  private String document(SinkRecord record) {
    String document =
        isReadable
            ? json.readable(record.valueSchema(), record.value())
            : json.of(record.valueSchema(), record.value());
    if (!document.startsWith("{")) {
      throw new DataException(
          "the value has no fields, so it cannot be a document: read JSON with JsonConverter, or"
              + " wrap it with the transform HoistField");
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
    String key = text(record.keySchema(), record.key());
    String id = isPrefixed ? record.originalTopic() + "+" + key : key;
    if (id.isEmpty() || Utils.utf8Length(id) > ID_BYTES_MAX) {
      throw new DataException(
          "the key is not a valid document ID, which must have 1 to %d bytes: choose another key, or set key.ignore = true"
              .formatted(ID_BYTES_MAX));
    }
    // Decoding has replaced the invalid bytes, so different keys would overwrite one document.
    if (id.indexOf('\0') >= 0 && id.indexOf('\uFFFD') >= 0) {
      throw new DataException(
          "the key is binary but was read as text, so different keys get the same document ID: set"
              + " key.converter to the key's format, such as AvroConverter, or to"
              + " ByteArrayConverter");
    }
    return id;
  }

  /**
   * Converts a key to a document ID. A key with one field yields that field's value, and a key with
   * several fields yields their JSON.
   */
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
