package io.milena.http.produce;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StreamLine;
import io.milena.common.notation.StrictJson;
import io.milena.http.Bodies;
import io.milena.http.Body;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves {@code POST /records?topic=NAME}. The body contains records in the format of streams,
 * either one after another or in an array. Nothing is written if any of them is malformed.
 */
public final class ProduceEndpoint {

  private static final int TOPIC_NOT_FOUND = 40403;

  /**
   * The memory overhead per record until the response is sent, excluding the topic's name: 500
   * bytes for the record, its batch entry and its result, and 400 for an error in the response.
   */
  private static final int RECORD_BYTES = 900;

  private final Bodies bodies;
  private final Topics topics;
  private final RecordProducer producer;

  public ProduceEndpoint(Bodies bodies, Topics topics, RecordProducer producer) {
    this.bodies = bodies;
    this.topics = topics;
    this.producer = producer;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(new Endpoint("POST", "/records", this::produce).producing());
  }

  private CompletionStage<HttpResponse> produce(Exchange exchange) {
    String name =
        exchange
            .query("topic")
            .orElseThrow(() -> HttpFailure.badRequest("specify a topic: /records?topic=NAME"));
    if (!exchange.request().entity().getContentType().mediaType().subType().equals("x-ndjson")) {
      Bodies.requireJson(exchange);
    }
    topics.checkWritable(exchange, name, TOPIC_NOT_FOUND);
    return bodies
        .read(exchange)
        .thenCompose(body -> {
          List<NewRecord> records = parse(body, name);
          if (records.isEmpty()) { // The copy of an empty stream must not create a topic.
            return CompletableFuture.completedFuture(response(name, List.of()));
          }
          return topics
              .toWrite(exchange, name, TOPIC_NOT_FOUND)
              .thenCompose(topic -> producer.of(exchange).produce(topic, records))
              .thenApply(results -> response(name, results));
        });
  }

  private static List<NewRecord> parse(Body body, String topic) {
    List<NewRecord> records = new ArrayList<>();
    try (JsonParser json = StrictJson.parser(body.bytes())) {
      boolean isArray = json.nextToken() == JsonToken.START_ARRAY;
      if (isArray) {
        json.nextToken();
      }
      for (; json.hasCurrentToken() && !json.hasToken(JsonToken.END_ARRAY); json.nextToken()) {
        NewRecord record;
        try {
          record = StreamLine.read(json, body.bytes(), InputException::new);
        } catch (InputException e) {
          throw new InputException("records[%d]: %s".formatted(records.size(), e.getMessage()));
        }
        if (record != null) {
          body.addRecord(RECORD_BYTES + 2L * topic.length() + record.sizeBytes());
          records.add(record);
        }
      }
      if (isArray) {
        StrictJson.end(json);
      }
    } catch (IOException wrong) {
      throw StrictJson.notJson("the body", wrong);
    }
    return records;
  }

  /** The response has the status of the first failure, so that a client cannot overlook it. */
  private static HttpResponse response(String topic, List<ProduceResult> results) {
    List<ProduceResult> failed = new ArrayList<>(results);
    failed.removeIf(result -> result.error() == Errors.NONE);
    int status = 200;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = Responses.JSON.createGenerator((OutputStream) bytes)) {
      json.writeStartObject();
      if (!failed.isEmpty()) {
        HttpFailure first = failure(failed.getFirst());
        status = first.status();
        json.writeNumberField("error_code", first.code());
        json.writeStringField(
            "message",
            "%d of %d records were not acknowledged: %s"
                .formatted(failed.size(), results.size(), first.getMessage()));
      }
      json.writeArrayFieldStart("records");
      for (ProduceResult result : results) {
        write(json, topic, result);
      }
      json.writeEndArray();
      json.writeEndObject();
    } catch (IOException impossible) {
      throw new IllegalStateException("writing to memory", impossible);
    }
    return HttpResponse.create()
        .withStatus(status)
        .withEntity(HttpEntities.create(ContentTypes.APPLICATION_JSON, bytes.toByteArray()));
  }

  private static void write(JsonGenerator json, String topic, ProduceResult result)
      throws IOException {
    json.writeStartObject();
    if (result.error() == Errors.NONE) {
      JsonRecord.writePosition(
          json, topic, result.partition(), result.offset(), result.timestampMs());
    } else {
      HttpFailure failure = failure(result);
      json.writeNumberField("error_code", failure.code());
      json.writeStringField("message", failure.getMessage());
    }
    json.writeEndObject();
  }

  private static HttpFailure failure(ProduceResult result) {
    return HttpFailure.of(result.error(), result.message());
  }
}
