package io.milena.share.http;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.notation.InputException;
import io.milena.common.notation.JsonRecord;
import io.milena.common.notation.NewRecord;
import io.milena.http.Bodies;
import io.milena.http.Body;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.port.HttpServices;
import io.milena.http.produce.ProduceResult;
import io.milena.http.produce.RecordProducer;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.view.Decoding;
import io.milena.http.view.RecordJson;
import io.milena.http.view.RecordsBody;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Acknowledgement;
import io.milena.share.relay.GroupTopic;
import io.milena.share.relay.ShareRelayApi;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Serves {@code /jobs:take} and the requests with which a worker finishes its jobs. */
public final class ShareEndpoints {

  /** The maximum number of jobs in a take, and of receipts in a request. */
  private static final int RECORDS_MAX = 500;

  private static final long TIMEOUT_MS = 20_000;

  private final ShareHttpContext context;
  private final Bodies bodies;
  private final RecordProducer producer;
  private final RecordDecoder decoder;

  public ShareEndpoints(HttpServices http, ShareRelayApi relay) {
    this.context =
        new ShareHttpContext(
            http.node(), relay, new WaitingTakes(http.apis()::after), http.executor());
    this.bodies = http.bodies();
    this.producer = http.producer();
    this.decoder = http.decoder();
    relay.onWake(context.waiting()::wake);
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("POST", "/jobs:take", this::take).consuming(),
        acknowledging("/jobs:accept", Acknowledgement.Type.ACCEPT),
        acknowledging("/jobs:release", Acknowledgement.Type.RELEASE),
        acknowledging("/jobs:reject", Acknowledgement.Type.REJECT),
        acknowledging("/jobs:renew", Acknowledgement.Type.RENEW),
        new Endpoint("POST", "/jobs:reply", this::reply).producing());
  }

  private CompletionStage<HttpResponse> take(Exchange exchange) {
    String group = ShareHttpContext.required(exchange, "group");
    String name = ShareHttpContext.required(exchange, "topic");
    int limit = (int) exchange.queryLong("limit", 1, 1, RECORDS_MAX);
    long timeoutMs = exchange.queryLong("timeout", TIMEOUT_MS, 0, ShareHttpContext.TIMEOUT_MS_MAX);
    RecordJson json = RecordJson.of(exchange, false);
    TopicImage topic = context.readable(exchange, group, name);
    if (topic == null) {
      throw ShareHttpContext.noTopic(name);
    }
    return bodies
        .object(exchange)
        .thenCompose(body -> {
          if (!body.isEmpty()) {
            throw HttpFailure.badRequest(
                "the body must be empty: pass all parameters in the query");
          }
          return Decoding.of(exchange, decoder);
        })
        .thenCompose(decoding -> {
          var format =
              new DeliveryJson.Format(new GroupTopic(group, topic.id()), name, json, decoding);
          return new TakeResponse(
                  context,
                  exchange,
                  topic,
                  format,
                  new RecordsBody(exchange, context.node().memory()))
              .take(limit, timeoutMs);
        });
  }

  private Endpoint acknowledging(String path, Acknowledgement.Type type) {
    return new Endpoint(
        "POST",
        path,
        exchange -> bodies.json(exchange).thenCompose(body -> acknowledge(exchange, body, type)));
  }

  private CompletionStage<HttpResponse> acknowledge(
      Exchange exchange, JsonNode body, Acknowledgement.Type type) {
    List<String> texts = new ArrayList<>();
    body.path("receipts").forEach(each -> texts.add(each.asText()));
    if (texts.isEmpty() || texts.size() > RECORDS_MAX) {
      throw HttpFailure.badRequest("receipts must be a list of 1 to " + RECORDS_MAX + " receipts");
    }
    long delayMs =
        body.has("delay_ms")
            ? Exchange.number("delay_ms", body.path("delay_ms").asText(), 0, Long.MAX_VALUE)
            : Acknowledgement.BACKOFF;
    String reason = body.path("reason").asText("");
    return new Acknowledgements(
            context,
            exchange,
            texts.stream().map(Receipt::parse).toList(),
            offset -> new Acknowledgement(offset, offset, type, delayMs, reason))
        .send()
        .thenApply(failures ->
            failures.isEmpty()
                ? HttpResponse.create().withStatus(204)
                : failuresResponse(texts, failures));
  }

  /** Returns the first failure with a list of all, so that a partial success is not overlooked. */
  private static HttpResponse failuresResponse(
      List<String> receipts, SortedMap<Integer, HttpFailure> failures) {
    HttpFailure first = failures.firstEntry().getValue();
    ObjectNode response = Responses.object(first);
    ArrayNode failed = response.putArray("failed");
    failures.forEach((index, failure) ->
        failed.add(Responses.object(failure).put("receipt", receipts.get(index))));
    return Responses.json(first.status(), response);
  }

  private CompletionStage<HttpResponse> reply(Exchange exchange) {
    Bodies.requireJson(exchange);
    return bodies.read(exchange).thenCompose(body -> reply(exchange, body));
  }

  /** Writes the reply before it accepts the job, so that a failure repeats a reply at worst. */
  private CompletionStage<HttpResponse> reply(Exchange exchange, Body body) {
    ReceiptField field = new ReceiptField();
    NewRecord record = JsonRecord.read(body.bytes(), "the body", field);
    body.addRecord(record.sizeBytes());
    Receipt receipt = field.receipt();
    Acknowledgements acceptance =
        new Acknowledgements(
            context,
            exchange,
            List.of(receipt),
            offset -> new Acknowledgement(offset, offset, Acknowledgement.Type.ACCEPT));
    ReplyAddress address = receipt.replyTo();
    if (address == null) {
      throw HttpFailure.badRequest(
          "the job has no valid %s, %s and %s headers: accept or reject it instead"
              .formatted(ReplyAddress.TOPIC, ReplyAddress.PARTITION, ReplyAddress.CORRELATION_ID));
    }
    return producer
        .of(exchange)
        .produce(replyTopic(exchange, address.topic()), List.of(address.address(record)))
        .thenCompose(results -> {
          ProduceResult written = results.getFirst();
          HttpFailure.check(written.error().code(), written.message());
          return acceptance.send();
        })
        .thenApply(failures -> {
          if (failures.isEmpty()) {
            return HttpResponse.create().withStatus(204);
          }
          HttpFailure failure = failures.firstEntry().getValue();
          throw new HttpFailure(
              failure.status(),
              failure.code(),
              "the reply was written, but " + failure.getMessage());
        });
  }

  /** The requester has chosen the name, so the topic is never created on behalf of the worker. */
  private TopicImage replyTopic(Exchange exchange, String name) {
    exchange.client().require(AclOperation.WRITE, ResourceType.TOPIC, name);
    TopicImage topic = context.node().metadata().image().topic(name);
    if (topic == null) {
      throw ShareHttpContext.noTopic(name);
    }
    return topic;
  }

  /** Parses {@code receipt}, the only field that a reply has in addition to a record's. */
  private static final class ReceiptField implements JsonRecord.ExtraFieldHandler {

    private @Nullable String text;

    @Override
    public boolean take(String name, JsonParser json) throws IOException {
      if (!name.equals("receipt")) {
        return false;
      }
      if (text != null || json.currentToken() != JsonToken.VALUE_STRING) {
        throw new InputException("receipt must be a string, and must occur only once");
      }
      text = json.getText();
      return true;
    }

    Receipt receipt() {
      if (text == null) {
        throw HttpFailure.badRequest("receipt is missing: send the receipt of the job");
      }
      return Receipt.parse(text);
    }
  }
}
