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
import io.milena.http.transport.EndlessSink;
import io.milena.http.transport.HttpSocket;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * An answer without an end. It takes the connection over from Akka HTTP, which keeps some 24 stages
 * (16 KiB) for each connection as long as it lives: too many where thousands are open and idle.
 * What is left are its source and a sink.
 *
 * @param body what is sent, each element as a chunk of HTTP/1.1
 */
public record EndlessAnswer(Source<ByteString, NotUsed> body) {

  private static final AttributeKey<EndlessAnswer> KEY =
      AttributeKey.create("endless", EndlessAnswer.class);

  /** A response that carries such an answer; its headers may be added to. */
  public static HttpResponse response(ContentType type, Source<ByteString, NotUsed> body) {
    return HttpResponse.create()
        .withEntity(HttpEntities.create(type, new byte[0]))
        .addAttribute(KEY, new EndlessAnswer(body));
  }

  /** What a response carries, if it is one of these. */
  public static Optional<EndlessAnswer> of(HttpResponse response) {
    return response.getAttribute(KEY);
  }

  /** The same response without the stream. */
  public static HttpResponse without(HttpResponse response) {
    return response.removeAttribute(KEY);
  }

  /** Sends it, once what is being sent has been sent. */
  public void takeOver(
      HttpSocket socket, HttpResponse response, String dispatcher, Materializer materializer) {
    byte[] head = head(response);
    socket.handOver(() ->
        body.to(new EndlessSink(socket, head))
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
