package io.milena.http.produce;

import akka.NotUsed;
import akka.http.javadsl.model.AttributeKeys;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.ws.Message;
import akka.http.javadsl.model.ws.TextMessage;
import akka.http.javadsl.model.ws.WebSocketUpgrade;
import akka.stream.Materializer;
import akka.stream.StreamLimitReachedException;
import akka.stream.javadsl.Flow;
import akka.util.ByteString;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.notation.NewRecord;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.StreamFailures;
import io.milena.http.transport.ClosingFrame;
import io.milena.http.transport.HttpSocket;
import io.milena.metadata.image.TopicImage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves {@code GET /produce?topic=NAME} as a WebSocket. Each message is a record ({@link
 * ProduceMessage}). Once it is acknowledged, the client receives a reply, in order, with the
 * partition and offset or an error, and with the message's {@code id} if it had one. Messages that
 * arrive while a batch is in flight form the next batch.
 */
public final class ProduceSocket {

  private static final int MESSAGE_MAX = 4 * 1024 * 1024;
  private static final int TOPIC_NOT_FOUND = 40403;
  private static final ByteString TOO_LARGE =
      ClosingFrame.of(1009, "a message must not exceed " + (MESSAGE_MAX >> 20) + " MiB");

  private final Topics topics;
  private final RecordProducer producer;
  private final Materializer materializer;

  public ProduceSocket(Topics topics, RecordProducer producer, Materializer materializer) {
    this.topics = topics;
    this.producer = producer;
    this.materializer = materializer;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(new Endpoint("GET", "/produce", this::open).producing());
  }

  private CompletionStage<HttpResponse> open(Exchange exchange) {
    String name =
        exchange
            .query("topic")
            .orElseThrow(() -> HttpFailure.badRequest("specify a topic: /produce?topic=NAME"));
    topics.checkWritable(exchange, name, TOPIC_NOT_FOUND);
    WebSocketUpgrade upgrade =
        exchange
            .request()
            .getAttribute(AttributeKeys.webSocketUpgrade)
            .orElseThrow(
                () -> new HttpFailure(426, 426, "this endpoint requires a WebSocket upgrade"));
    return topics
        .toWrite(exchange, name, TOPIC_NOT_FOUND)
        .thenApply(
            topic -> StreamFailures.closeOnFailure(exchange, upgrade, receipts(exchange, topic)));
  }

  private Flow<Message, Message, NotUsed> receipts(Exchange exchange, TopicImage topic) {
    RecordProducer own = producer.of(exchange);
    return Flow.of(Message.class)
        .mapAsync(1, message -> bytes(exchange.socket(), message))
        .map(ProduceMessage::parse)
        .via(PendingRecords.batching(ProduceMessage::sizeBytes))
        .mapAsync(1, batch -> write(own, topic, batch))
        .mapConcat(each -> each);
  }

  /** Reads a whole message. If it is too large, closes the connection and never completes. */
  private CompletionStage<byte[]> bytes(HttpSocket socket, Message message) {
    if (message.isText() && message.asTextMessage().isStrict()) {
      return CompletableFuture.completedFuture(
          message.asTextMessage().getStrictText().getBytes(StandardCharsets.UTF_8));
    }
    CompletionStage<byte[]> whole =
        message.isText()
            ? message
                .asTextMessage()
                .getStreamedText()
                .limitWeighted(MESSAGE_MAX, part -> Long.valueOf(part.length()))
                .runFold(new StringBuilder(), StringBuilder::append, materializer)
                .thenApply(text -> text.toString().getBytes(StandardCharsets.UTF_8))
            : message
                .asBinaryMessage()
                .getStreamedData()
                .limitWeighted(MESSAGE_MAX, part -> Long.valueOf(part.size()))
                .runFold(ByteString.emptyByteString(), ByteString::concat, materializer)
                .thenApply(ByteString::toArray);
    return whole.exceptionallyCompose(failure -> {
      if (!isTooLarge(failure)) {
        return CompletableFuture.failedFuture(failure);
      }
      socket.endWith(TOO_LARGE);
      return new CompletableFuture<>();
    });
  }

  private static boolean isTooLarge(Throwable failure) {
    return failure instanceof StreamLimitReachedException
        || failure.getCause() instanceof StreamLimitReachedException;
  }

  private static CompletionStage<List<Message>> write(
      RecordProducer producer, TopicImage topic, List<ProduceMessage> batch) {
    List<NewRecord> records = new ArrayList<>(batch.size());
    for (ProduceMessage sent : batch) {
      if (sent.record() != null) {
        records.add(sent.record());
      }
    }
    return producer
        .produce(topic, records)
        .thenApply(outcomes -> {
          List<Message> receipts = new ArrayList<>(batch.size());
          int next = 0;
          for (ProduceMessage sent : batch) {
            ObjectNode receipt = Responses.object();
            if (sent.id() != null) {
              receipt.set("id", sent.id());
            }
            HttpFailure failure = sent.rejection();
            if (failure == null) {
              ProduceResult outcome = outcomes.get(next++);
              if (outcome.error() == Errors.NONE) {
                receipt.put("partition", outcome.partition()).put("offset", outcome.offset());
              } else {
                failure = HttpFailure.of(outcome.error(), outcome.message());
              }
            }
            if (failure != null) {
              receipt.put("error_code", failure.code()).put("message", failure.getMessage());
            }
            receipts.add(TextMessage.create(receipt.toString()));
          }
          return receipts;
        });
  }
}
