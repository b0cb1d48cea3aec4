package io.milena.http;

import akka.http.javadsl.model.HttpResponse;
import io.milena.quota.QuotaType;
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
   * The same for one that sends records as they are read: at the pace of the user's {@code
   * consumer_byte_rate}.
   */
  public Endpoint streaming() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          exchange.socket().streamsTo(exchange.client().principal().getName());
          return handler.handle(exchange);
        });
  }

  /**
   * The same for one that answers with some records at once, or with 429 beyond {@code
   * consumer_byte_rate}. A slow answer would have clients give up, and miss records.
   */
  public Endpoint consuming() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          exchange.apis().requireRoom(QuotaType.CONSUMER_BYTE_RATE);
          return handler
              .handle(exchange)
              .thenApply(answer -> {
                exchange
                    .apis()
                    .count(
                        QuotaType.CONSUMER_BYTE_RATE,
                        answer.entity().getContentLengthOption().orElse(0));
                return answer;
              });
        });
  }

  /**
   * The same for one that takes records, or answers 429 beyond {@code producer_byte_rate}. A late
   * answer would have clients give up, and send again what was written.
   */
  public Endpoint producing() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          exchange.apis().requireRoom(QuotaType.PRODUCER_BYTE_RATE);
          exchange.socket().streamsFrom(exchange.client().principal().getName());
          return handler.handle(exchange);
        });
  }

  /** Segments of the pattern. */
  public List<String> segments() {
    return pattern.equals("/") ? List.of() : List.of(pattern.substring(1).split("/", -1));
  }
}
