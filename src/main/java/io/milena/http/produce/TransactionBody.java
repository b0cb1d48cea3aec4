package io.milena.http.produce;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StrictJson;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code POST /transactions}:
 *
 * <pre>
 * {"records": [{"topic": "invoices", "key": "k", "value": {"amount": 1}}, ...],
 *  "group": "billing", "position": "orders:0=16", "member": "...", "generation": 3}
 * </pre>
 *
 * @param records the records in request order; empty if only offsets are committed
 * @param offsets the offsets to commit, or null
 */
record TransactionBody(List<TopicRecord> records, @Nullable Offsets offsets) {

  private static final int NO_GENERATION = -1;

  /**
   * The memory overhead per record until the response is sent: 250 bytes for the record with three
   * buffers, 200 for its list and batch entries, 50 for its result and 200 for the response.
   */
  private static final int RECORD_BYTES = 700;

  private static final List<String> FIELDS =
      List.of("records", "group", "position", "member", "generation");

  /** A record and its target topic. */
  record TopicRecord(String topic, NewRecord record) {}

  /**
   * The offsets to commit for a group.
   *
   * @param position the next offsets to read, in the position format of streams
   * @param member the member ID, or empty to commit without being a member
   * @param generation the generation, or the member epoch in the new consumer protocol; -1 without
   *     a member
   */
  record Offsets(String group, String position, String member, int generation) {}

  TransactionBody {
    records = List.copyOf(records);
  }

  /**
   * Parses a request body.
   *
   * @param source the UTF-8 body, which the returned records reference
   * @param memory receives the approximate memory use of each record, and may throw to reject it
   * @throws InputException if the body is invalid
   */
  static TransactionBody parse(byte[] source, LongConsumer memory) {
    try (JsonParser json = StrictJson.parser(source)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new InputException("the body must be a JSON object such as {\"records\": [...]}");
      }
      Parser reading = new Parser(json, source, memory);
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        reading.take(json.currentName(), json.nextToken());
      }
      StrictJson.end(json);
      return reading.whole();
    } catch (IOException wrong) {
      throw StrictJson.notJson("the body", wrong);
    }
  }

  /** The parser state for one body. */
  private static final class Parser {
    private final JsonParser json;
    private final byte[] source;
    private final LongConsumer memory;
    private final List<TopicRecord> records = new ArrayList<>();
    private @Nullable String group;
    private @Nullable String position;
    private @Nullable String member;
    private @Nullable Integer generation;
    private int seen;

    Parser(JsonParser json, byte[] source, LongConsumer memory) {
      this.json = json;
      this.source = source;
      this.memory = memory;
    }

    void take(String field, JsonToken value) throws IOException {
      seen = StrictJson.once(seen, FIELDS, field);
      switch (field) {
        case "records" -> {
          if (value != JsonToken.START_ARRAY) {
            throw new InputException("records must be a list");
          }
          while (json.nextToken() != JsonToken.END_ARRAY) {
            TopicRecord record = record("records[" + records.size() + "]");
            memory.accept(
                RECORD_BYTES + record.topic().length() + (long) record.record().sizeBytes());
            records.add(record);
          }
        }
        case "group" -> group = text(json, field);
        case "position" -> position = text(json, field);
        case "member" -> member = text(json, field);
        case "generation" -> generation = StrictJson.intOrNull(json, field);
        default -> throw StrictJson.unknown(field);
      }
    }

    private TopicRecord record(String label) throws IOException {
      Topic topic = new Topic();
      NewRecord record;
      try {
        record = JsonRecord.read(json, source, "it", topic);
      } catch (InputException e) {
        throw new InputException(label + ": " + e.getMessage());
      }
      if (topic.name == null) {
        throw new InputException(label + " has no topic");
      }
      return new TopicRecord(topic.name, record);
    }

    TransactionBody whole() {
      boolean isGroupUnspecified = group == null || group.isEmpty();
      if (isGroupUnspecified && (position != null || member != null || generation != null)) {
        throw new InputException("committing offsets requires a group: specify the field group");
      }
      if (group == null || group.isEmpty()) {
        if (records.isEmpty()) {
          throw new InputException(
              "there is nothing to write: send records, or group and position");
        }
        return new TransactionBody(records, null);
      }
      if (position == null || position.isEmpty()) {
        throw new InputException(
            "group has no position: send the offsets to be read next, such as \"orders:0=16,1=7\"");
      }
      if ((member == null) != (generation == null)) {
        throw new InputException("a member commits with its generation: send both or neither");
      }
      return new TransactionBody(
          records,
          new Offsets(
              group,
              position,
              member == null ? "" : member,
              generation == null ? NO_GENERATION : generation));
    }
  }

  /** Parses {@code topic}, the only additional field of a record in a transaction. */
  private static final class Topic implements JsonRecord.ExtraFieldHandler {
    private @Nullable String name;

    @Override
    public boolean take(String field, JsonParser json) throws IOException {
      if (!field.equals("topic")) {
        return false;
      }
      name = text(json, field);
      return true;
    }
  }

  private static @Nullable String text(JsonParser json, String field) throws IOException {
    return switch (json.currentToken()) {
      case VALUE_STRING -> json.getText();
      case VALUE_NULL -> null;
      default -> throw new InputException(field + " must be a string");
    };
  }
}
