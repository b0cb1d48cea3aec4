package io.milena.http;

import akka.NotUsed;
import akka.http.javadsl.model.AttributeKey;
import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.DateTime;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpResponse;
import akka.stream.ActorAttributes;
import akka.stream.Materializer;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.milena.http.transport.HttpSocket;
import io.milena.http.transport.StreamingResponseSink;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * An unbounded streaming response. It takes over the connection from Akka HTTP, which holds about
 * 24 stages (16 KiB) per open connection, too much for thousands of idle streams. Only the source
 * and a sink remain.
 *
 * @param body the data to send, each element as one HTTP/1.1 chunk
 */
public record StreamingResponse(Source<ByteString, NotUsed> body) {

  private static final AttributeKey<StreamingResponse> KEY =
      AttributeKey.create("streaming-response", StreamingResponse.class);

  /** Returns a response that carries a stream. The caller may add headers. */
  public static HttpResponse response(ContentType type, Source<ByteString, NotUsed> body) {
    return HttpResponse.create()
        .withEntity(HttpEntities.create(type, new byte[0]))
        .addAttribute(KEY, new StreamingResponse(body));
  }

  /** Returns the stream that a response carries, if any. */
  public static Optional<StreamingResponse> of(HttpResponse response) {
    return response.getAttribute(KEY);
  }

  /** Returns the response without its stream. */
  public static HttpResponse without(HttpResponse response) {
    return response.removeAttribute(KEY);
  }

  /** Starts sending this stream after the connection's current write. */
  public void takeOver(
      HttpSocket socket, HttpResponse response, String dispatcher, Materializer materializer) {
    byte[] head = head(response);
    socket.handOver(() ->
        body.to(new StreamingResponseSink(socket, head))
            .withAttributes(ActorAttributes.dispatcher(dispatcher))
            .run(materializer));
  }

  private static byte[] head(HttpResponse response) {
    StringBuilder head = new StringBuilder(256).append("HTTP/1.1 ");
    head.append(response.status().intValue()).append(' ').append(response.status().reason());
    header(head, "Server", "milena");
    header(head, "Date", DateTime.now().toRfc1123DateTimeString());
    header(head, "Connection", "close");
    header(head, "Transfer-Encoding", "chunked");
    header(head, "Content-Type", response.entity().getContentType().toString());
    for (HttpHeader each : response.getHeaders()) {
      header(head, each.name(), each.value());
    }
    return head.append("\r\n\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  private static void header(StringBuilder head, String name, String value) {
    head.append("\r\n").append(name).append(": ").append(value);
  }
}
