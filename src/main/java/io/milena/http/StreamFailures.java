package io.milena.http;

import akka.NotUsed;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpEntity;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.ResponseEntity;
import akka.http.javadsl.model.ws.Message;
import akka.http.javadsl.model.ws.WebSocketUpgrade;
import akka.japi.pf.PFBuilder;
import akka.stream.Graph;
import akka.stream.SourceShape;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.milena.http.transport.ClosingFrame;
import java.util.OptionalLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a response that fails after its status has been sent. The failure must not reach Akka HTTP,
 * which logs an error with a stack trace even if the client has caused it.
 */
public final class StreamFailures {
  private static final Logger LOG = LoggerFactory.getLogger(StreamFailures.class);

  /** The WebSocket close code for an unexpected condition (RFC 6455, section 7.4.1). */
  private static final int UNEXPECTED_CONDITION = 1011;

  private StreamFailures() {}

  /**
   * Returns a response whose body closes the connection if it fails. The client notices that the
   * last chunk, or a part of the announced length, is missing.
   */
  public static HttpResponse abortOnFailure(Exchange exchange, HttpResponse response) {
    ResponseEntity entity = response.entity();
    if (entity.isStrict()) {
      return response;
    }
    // For chunks, getDataBytes reads one element ahead, which a group's stream would commit as
    // sent.
    Source<ByteString, Object> data =
        entity instanceof HttpEntity.Chunked chunked
            ? chunked.getChunks().map(HttpEntity.ChunkStreamPart::data)
            : entity.getDataBytes();
    Source<ByteString, Object> body =
        data.via(
            onFailure(
                exchange,
                _ -> {
                  exchange.socket().abort();
                  return Source.never();
                }));
    OptionalLong length = entity.getContentLengthOption();
    return length.isPresent()
        ? response.withEntity(
            HttpEntities.create(entity.getContentType(), length.getAsLong(), body))
        : response.withEntity(HttpEntities.createChunked(entity.getContentType(), body));
  }

  /** Accepts a WebSocket, which is closed with code 1011 and the reason if its handler fails. */
  public static HttpResponse closeOnFailure(
      Exchange exchange, WebSocketUpgrade upgrade, Flow<Message, Message, NotUsed> handler) {
    return upgrade.handleMessagesWith(
        handler.via(
            onFailure(
                exchange,
                failure -> {
                  String reason = String.valueOf(failure.getMessage());
                  exchange.socket().closeWith(ClosingFrame.of(UNEXPECTED_CONDITION, reason));
                  return Source.empty();
                })));
  }

  private static <T> Flow<T, T, NotUsed> onFailure(
      Exchange exchange, Function<Throwable, Source<T, NotUsed>> remainder) {
    return Flow.<T>create()
        .recoverWithRetries(
            1,
            new PFBuilder<Throwable, Graph<SourceShape<T>, NotUsed>>()
                .matchAny(failure -> {
                  log(exchange, failure);
                  return remainder.apply(failure);
                })
                .build());
  }

  private static void log(Exchange exchange, Throwable failure) {
    String request = exchange.request().method().value() + " " + exchange.request().getUri().path();
    LOG.debug("The response to {} failed", request, failure);
    // Akka's own exceptions report invalid frames and closed connections.
    if (!(failure instanceof HttpFailure) && !failure.getClass().getName().startsWith("akka.")) {
      LOG.warn(
          "Aborted the response to {} from {}: {}",
          request,
          exchange.socket().peer(),
          failure.toString());
    }
  }
}
