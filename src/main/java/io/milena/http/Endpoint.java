package io.milena.http;

import akka.http.javadsl.model.HttpResponse;
import io.milena.security.quota.QuotaType;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * An operation of the HTTP port.
 *
 * @param method the HTTP method; a GET endpoint also serves HEAD
 * @param pattern the path, with {@code {name}} for a variable segment
 * @param handler handles the requests
 */
public record Endpoint(String method, String pattern, Handler handler) {

  /** Handles a request. An exception or a failed stage becomes an error response. */
  @FunctionalInterface
  public interface Handler {
    CompletionStage<HttpResponse> handle(Exchange exchange) throws Exception;
  }

  /** Wraps an endpoint that streams records, throttling it by {@code consumer_byte_rate}. */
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
   * Wraps an endpoint that returns a batch of records, so that it fails with 429 above {@code
   * consumer_byte_rate}. Delaying the response instead could make clients time out and miss
   * records.
   */
  public Endpoint consuming() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          exchange.apis().requireQuota(QuotaType.CONSUMER_BYTE_RATE);
          return handler
              .handle(exchange)
              .thenApply(response -> {
                exchange
                    .apis()
                    .count(
                        QuotaType.CONSUMER_BYTE_RATE,
                        response.entity().getContentLengthOption().orElse(0));
                return response;
              });
        });
  }

  /**
   * Wraps an endpoint that produces records, so that it fails with 429 above {@code
   * producer_byte_rate}. Delaying the response instead could make clients time out and send
   * duplicates.
   */
  public Endpoint producing() {
    return new Endpoint(
        method,
        pattern,
        exchange -> {
          exchange.apis().requireQuota(QuotaType.PRODUCER_BYTE_RATE);
          exchange.socket().streamsFrom(exchange.client().principal().getName());
          return handler.handle(exchange);
        });
  }

  /** Returns the segments of the pattern. */
  public List<String> segments() {
    return pattern.equals("/") ? List.of() : List.of(pattern.substring(1).split("/", -1));
  }
}
