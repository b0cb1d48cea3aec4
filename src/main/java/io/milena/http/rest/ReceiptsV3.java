package io.milena.http.rest;

import com.fasterxml.jackson.core.JsonGenerator;
import io.milena.common.notation.NewRecord;
import io.milena.http.HttpFailure;
import io.milena.http.produce.ProduceResult;
import io.milena.schema.SchemaVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Writes produce results in the REST v3 format: the fields of a receipt or of an error. */
final class ReceiptsV3 {

  private final JsonGenerator json;
  private final String clusterId;
  private final String topic;
  private long timestampMs = Long.MIN_VALUE;
  private String timestamp = "";

  ReceiptsV3(JsonGenerator json, String clusterId, String topic) {
    this.json = json;
    this.clusterId = clusterId;
    this.topic = topic;
  }

  /** Writes the fields for a record that was appended. */
  void receipt(ProduceRequestV3 sent, ProduceResult outcome) throws IOException {
    json.writeStringField("cluster_id", clusterId);
    json.writeStringField("topic_name", topic);
    json.writeNumberField("partition_id", outcome.partition());
    json.writeNumberField("offset", outcome.offset());
    json.writeStringField("timestamp", text(outcome.timestampMs()));
    NewRecord record = sent.record();
    if (record != null) {
      part("key", sent.key(), record.key());
      part("value", sent.value(), record.value());
    }
  }

  /** Writes the error fields for a record that was not appended. */
  void error(ProduceRequestV3 sent, ProduceResult outcome) throws IOException {
    HttpFailure rejected = sent.rejected();
    HttpFailure failure =
        rejected == null ? HttpFailure.of(outcome.error(), outcome.message()) : rejected;
    json.writeNumberField("error_code", failure.code());
    json.writeStringField("message", failure.getMessage());
  }

  private void part(String field, ProduceRequestV3.@Nullable Form form, @Nullable ByteBuffer bytes)
      throws IOException {
    if (form != null) {
      json.writeObjectFieldStart(field);
      json.writeStringField("type", form.type());
      SchemaVersion schema = form.schema();
      if (schema != null) {
        json.writeStringField("subject", schema.subject());
        json.writeNumberField("schema_id", schema.id());
        json.writeNumberField("schema_version", schema.version());
      }
      json.writeNumberField("size", bytes == null ? 0 : bytes.remaining());
      json.writeEndObject();
    }
  }

  /** Formats a timestamp. The result is cached because the records of a batch usually share one. */
  private String text(long newTimestampMs) {
    if (newTimestampMs != timestampMs) {
      timestampMs = newTimestampMs;
      timestamp = Instant.ofEpochMilli(newTimestampMs).toString();
    }
    return timestamp;
  }
}
