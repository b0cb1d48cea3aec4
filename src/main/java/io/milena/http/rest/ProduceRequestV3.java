package io.milena.http.rest;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StrictJson;
import io.milena.http.Body;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.schema.RecordEncoder;
import io.milena.schema.SchemaVersion;
import io.milena.schema.store.SchemaChoice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A record sent by a REST v3 client, or the reason why it is invalid.
 *
 * @param id the ID of a batch entry, or empty
 * @param record null if the record was rejected
 * @param key the declared format of the key, or null if there is no key
 * @param rejected the error, or null if the record is valid
 */
record ProduceRequestV3(
    String id,
    @Nullable NewRecord record,
    @Nullable Form key,
    @Nullable Form value,
    @Nullable HttpFailure rejected) {

  /**
   * The memory overhead per record until the response is sent: 400 bytes for the record with its
   * buffers, numbers and names, 150 for its batch entry, 50 for its result and 400 for the
   * response.
   */
  private static final int RECORD_BYTES = 1000;

  private static final int HEADER_BYTES = 150;

  /** The size assumed for the error of a rejected record. */
  private static final int REJECTED_BYTES = 500;

  /**
   * The format of a key or value.
   *
   * @param choice the requested schema, or null
   * @param schema the resolved schema, once the record is encoded
   * @param input the meaning of the JSON for a schema
   */
  record Form(
      String type,
      @Nullable SchemaChoice choice,
      @Nullable SchemaVersion schema,
      RecordEncoder.Input input) {}

  /** Serializes the records that specify schemas. A record that fails is marked as rejected. */
  static CompletionStage<List<ProduceRequestV3>> encode(
      List<ProduceRequestV3> all, RecordEncoder encoder, Client client, String topic) {
    List<SchemaChoice> choices = new ArrayList<>();
    for (ProduceRequestV3 each : all) {
      Optional.ofNullable(choice(each.key)).ifPresent(choices::add);
      Optional.ofNullable(choice(each.value)).ifPresent(choices::add);
    }
    return choices.isEmpty()
        ? CompletableFuture.completedFuture(all)
        : encoder.with(
            client,
            topic,
            choices,
            schemas -> all.stream().map(each -> each.encode(schemas)).toList());
  }

  private ProduceRequestV3 encode(RecordEncoder.Session schemas) {
    try {
      return record == null
          ? this
          : new ProduceRequestV3(
              id,
              schemas.encode(record, choice(key), input(key), choice(value), input(value)),
              resolved(key, schemas),
              resolved(value, schemas),
              null);
    } catch (HttpFailure reason) {
      return new ProduceRequestV3(id, null, null, null, reason);
    }
  }

  private static @Nullable SchemaChoice choice(@Nullable Form form) {
    return form == null ? null : form.choice();
  }

  private static RecordEncoder.Input input(@Nullable Form form) {
    return form == null ? RecordEncoder.Input.STANDARD : form.input();
  }

  private static @Nullable Form resolved(@Nullable Form form, RecordEncoder.Session schemas) {
    SchemaChoice choice = choice(form);
    if (choice == null) {
      return form;
    }
    SchemaVersion schema = schemas.version(choice);
    return new Form(
        EmbeddedFormat.ofSchemas(schema.content().type()).name(), choice, schema, input(form));
  }

  static ProduceRequestV3 rejected(HttpFailure failure) {
    return new ProduceRequestV3("", null, null, null, failure);
  }

  int sizeBytes() {
    return record == null ? REJECTED_BYTES : record.sizeBytes();
  }

  /** Returns the approximate memory used until the response is sent. */
  long retainedBytes() {
    int headers = record == null ? 0 : record.headers().size();
    return (long) RECORD_BYTES + sizeBytes() + (long) HEADER_BYTES * headers;
  }

  private static void add(List<ProduceRequestV3> all, ProduceRequestV3 next, Body body) {
    body.addRecord(next.retainedBytes());
    all.add(next);
  }

  /** Parses a single JSON object. */
  static ProduceRequestV3 parse(byte[] object) {
    try (JsonParser json = StrictJson.parser(object)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return rejected(HttpFailure.badRequest("a record must be a JSON object"));
      }
      return RecordParserV3.record(json, object);
    } catch (IOException wrong) {
      return rejected(HttpFailure.of(StrictJson.notJson("the record", wrong)));
    }
  }

  /**
   * Parses concatenated objects or an array of objects.
   *
   * @throws IOException if the body is not valid JSON
   * @throws HttpFailure if there are too many records
   */
  static List<ProduceRequestV3> parseAll(Body body) throws IOException {
    List<ProduceRequestV3> all = new ArrayList<>();
    try (JsonParser json = StrictJson.parser(body.bytes())) {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        switch (token) {
          case START_OBJECT -> add(all, RecordParserV3.record(json, body.bytes()), body);
          case START_ARRAY, END_ARRAY -> {}
          default -> throw new IOException("a record must be a JSON object");
        }
      }
    }
    return all;
  }

  /**
   * Parses {@code {"entries": [...]}}, where each entry is a record with an ID.
   *
   * @throws HttpFailure if the body has a different structure
   */
  static List<ProduceRequestV3> parseBatch(Body body) {
    List<ProduceRequestV3> entries = new ArrayList<>();
    try (JsonParser json = StrictJson.parser(body.bytes())) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw HttpFailure.badRequest("the body must be a JSON object");
      }
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        if (!json.currentName().equals("entries")) {
          throw StrictJson.unknown(json.currentName());
        }
        if (json.nextToken() != JsonToken.START_ARRAY) {
          throw HttpFailure.badRequest("entries must be a list");
        }
        while (json.nextToken() != JsonToken.END_ARRAY) {
          if (json.currentToken() != JsonToken.START_OBJECT) {
            throw HttpFailure.badRequest("an entry must be a JSON object");
          }
          add(entries, RecordParserV3.entry(json, body.bytes()), body);
        }
      }
      StrictJson.end(json);
    } catch (IOException wrong) {
      throw StrictJson.notJson("the body", wrong);
    }
    return entries;
  }
}
