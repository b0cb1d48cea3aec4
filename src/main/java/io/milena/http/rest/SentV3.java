package io.milena.http.rest;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.http.Body;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.schema.RecordEncoder;
import io.milena.notation.NewRecord;
import io.milena.notation.SentJson;
import io.milena.schema.SchemaVersion;
import io.milena.wire.schema.SchemaChoice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * What a client of version 3 sent as a record, or why it is none.
 *
 * @param id of an entry of a batch; empty when it has none
 * @param record null when it is refused
 * @param key what the client said it was, null without a key
 * @param refused null when it is a record
 */
record SentV3(
    String id,
    @Nullable NewRecord record,
    @Nullable Form key,
    @Nullable Form value,
    @Nullable HttpFailure refused) {

  /**
   * What a record takes besides its data, until it is answered: itself with buffers, numbers and
   * names 400 bytes, its place in a batch 150, what became of it 50, the answer 400.
   */
  private static final int RECORD_BYTES = 1000;

  private static final int HEADER_BYTES = 150;

  /** Of one that is refused: the error. */
  private static final int REFUSED_BYTES = 500;

  /**
   * How a key or value is written.
   *
   * @param choice by which schema; null for none
   * @param schema what that has come to, once the record is encoded
   * @param isReadable whether Avro data is readable JSON instead of Avro's JSON encoding
   */
  record Form(
      String type,
      @Nullable SchemaChoice choice,
      @Nullable SchemaVersion schema,
      boolean isReadable) {}

  /** The same records, those that ask for schemas written by them, or refused. */
  static CompletionStage<List<SentV3>> encode(
      List<SentV3> all, RecordEncoder encoder, Client client, String topic) {
    List<SchemaChoice> choices = new ArrayList<>();
    for (SentV3 each : all) {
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

  private SentV3 encode(RecordEncoder.Session schemas) {
    try {
      return record == null
          ? this
          : new SentV3(
              id,
              schemas.encode(
                  record, choice(key), isReadable(key), choice(value), isReadable(value)),
              resolved(key, schemas),
              resolved(value, schemas),
              null);
    } catch (HttpFailure why) {
      return new SentV3(id, null, null, null, why);
    }
  }

  private static @Nullable SchemaChoice choice(@Nullable Form form) {
    return form == null ? null : form.choice();
  }

  private static boolean isReadable(@Nullable Form form) {
    return form != null && form.isReadable();
  }

  private static @Nullable Form resolved(@Nullable Form form, RecordEncoder.Session schemas) {
    SchemaChoice choice = choice(form);
    if (choice == null) {
      return form;
    }
    SchemaVersion schema = schemas.version(choice);
    return new Form(
        EmbeddedFormat.ofSchemas(schema.content().type()).name(), choice, schema, isReadable(form));
  }

  static SentV3 refused(HttpFailure why) {
    return new SentV3("", null, null, null, why);
  }

  int sizeBytes() {
    return record == null ? REFUSED_BYTES : record.sizeBytes();
  }

  /** What it takes in memory until it is answered, about. */
  long keptBytes() {
    int headers = record == null ? 0 : record.headers().size();
    return (long) RECORD_BYTES + sizeBytes() + (long) HEADER_BYTES * headers;
  }

  private static void add(List<SentV3> all, SentV3 next, Body body) {
    body.addRecord(next.keptBytes());
    all.add(next);
  }

  /** Reads the one object that the bytes are. */
  static SentV3 parse(byte[] object) {
    try (JsonParser json = SentJson.parser(object)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return refused(HttpFailure.badRequest("a record is a JSON object"));
      }
      return RecordParserV3.record(json, object);
    } catch (IOException wrong) {
      return refused(HttpFailure.of(SentJson.notJson("the record", wrong)));
    }
  }

  /**
   * Reads objects that follow each other, or a list of them.
   *
   * @throws IOException when the whole is no JSON
   * @throws HttpFailure when there are too many
   */
  static List<SentV3> parseAll(Body body) throws IOException {
    List<SentV3> all = new ArrayList<>();
    try (JsonParser json = SentJson.parser(body.bytes())) {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        switch (token) {
          case START_OBJECT -> add(all, RecordParserV3.record(json, body.bytes()), body);
          case START_ARRAY, END_ARRAY -> {}
          default -> throw new IOException("a record is a JSON object");
        }
      }
    }
    return all;
  }

  /**
   * Reads {@code {"entries": [...]}}, each a record with an id.
   *
   * @throws HttpFailure when the whole is something else
   */
  static List<SentV3> parseBatch(Body body) {
    List<SentV3> entries = new ArrayList<>();
    try (JsonParser json = SentJson.parser(body.bytes())) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw HttpFailure.badRequest("the body must be a JSON object");
      }
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        if (!json.currentName().equals("entries")) {
          throw SentJson.unknown(json.currentName());
        }
        if (json.nextToken() != JsonToken.START_ARRAY) {
          throw HttpFailure.badRequest("entries must be a list");
        }
        while (json.nextToken() != JsonToken.END_ARRAY) {
          if (json.currentToken() != JsonToken.START_OBJECT) {
            throw HttpFailure.badRequest("an entry is a JSON object");
          }
          add(entries, RecordParserV3.entry(json, body.bytes()), body);
        }
      }
      SentJson.end(json);
    } catch (IOException wrong) {
      throw SentJson.notJson("the body", wrong);
    }
    return entries;
  }
}
