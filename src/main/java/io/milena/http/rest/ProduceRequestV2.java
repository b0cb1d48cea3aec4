package io.milena.http.rest;

import io.milena.common.notation.NewRecord;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.schema.RecordEncoder;
import io.milena.schema.store.SchemaChoice;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of a REST v2 produce request.
 *
 * @param keys the schema with which to serialize keys, or null
 * @param values the schema with which to serialize values, or null
 */
record ProduceRequestV2(
    List<NewRecord> records, @Nullable SchemaChoice keys, @Nullable SchemaChoice values) {

  /** The serialized records and the IDs of their schemas. */
  record Encoded(List<NewRecord> records, @Nullable Integer keyId, @Nullable Integer valueId) {}

  /** Serializes all records, or fails on the first one that does not match its schema. */
  CompletionStage<Encoded> encode(RecordEncoder encoder, Client client, String topic) {
    return keys == null && values == null
        ? CompletableFuture.completedFuture(new Encoded(records, null, null))
        : encoder.with(
            client, topic, Stream.of(keys, values).filter(Objects::nonNull).toList(), this::encode);
  }

  private Encoded encode(RecordEncoder.Session schemas) {
    Integer keyId = keys == null ? null : schemas.version(keys).id();
    Integer valueId = values == null ? null : schemas.version(values).id();
    List<NewRecord> encoded = new ArrayList<>(records.size());
    try {
      records.forEach(each -> encoded.add(schemas.encode(each, keys, values)));
    } catch (HttpFailure wrong) {
      throw new HttpFailure(
          wrong.status(),
          wrong.code(),
          "records[%d]: %s".formatted(encoded.size(), wrong.getMessage()));
    }
    return new Encoded(encoded, keyId, valueId);
  }
}
