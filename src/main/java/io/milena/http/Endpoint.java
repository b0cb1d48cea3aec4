package io.milena.http;

import akka.http.javadsl.model.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * One thing that the HTTP port does.
 *
 * @param method such as GET; one for GET answers HEAD as well
 * @param pattern the path, with {@code {name}} for a segment that varies
 * @param handler what it does
 */
public record Endpoint(String method, String pattern, Handler handler) {

  /** Serves a request; what it throws, or fails with, becomes an error answer. */
  @FunctionalInterface
  public interface Handler {
    CompletionStage<HttpResponse> handle(Exchange exchange) throws Exception;
  }

  /**
   * The same for one that gives records out: at the pace of the user's {@code consumer_byte_rate}.
   */
  public Endpoint consuming() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          exchange.socket().consumes(exchange.client().principal().getName());
          return handler.handle(exchange);
        });
  }

  /**
   * The same for one that takes records in: who is beyond their {@code producer_byte_rate} is
   * refused with 429. A late answer would have clients give up, and send again what was written.
   */
  public Endpoint producing() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          String user = exchange.client().principal().getName();
          if (!exchange.socket().produces(user)) {
            throw new HttpFailure(
                429,
                429,
                "%s has sent more than producer_byte_rate allows, and nothing of this is written: send it again later"
                    .formatted(user));
          }
          var _ = exchange.answered().thenRun(exchange.socket()::countReceived);
          return handler.handle(exchange);
        });
  }

  /** Segments of the pattern. */
  public List<String> segments() {
    return pattern.equals("/") ? List.of() : List.of(pattern.substring(1).split("/", -1));
  }
}
