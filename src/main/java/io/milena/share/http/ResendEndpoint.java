package io.milena.share.http;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.Responses;
import io.milena.http.port.HttpServices;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.share.api.ResendMarksApi;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Serves {@code POST /records:resend}, which produces records again, usually dead letters, and
 * {@code POST /dead-letters:status}, which reports whether they have been sent back.
 */
public final class ResendEndpoint {

  private final HttpServices http;
  private final ResendMarksApi marks;

  public ResendEndpoint(HttpServices http, ResendMarksApi marks) {
    this.http = http;
    this.marks = marks;
  }

  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("POST", "/records:resend", exchange -> serve(exchange, Resend::modeOf))
            .producing(),
        new Endpoint(
                "POST",
                "/dead-letters:status",
                exchange -> serve(exchange, _ -> Resend.Mode.STATUS))
            .consuming());
  }

  private CompletionStage<HttpResponse> serve(
      Exchange exchange, Function<JsonNode, Resend.Mode> mode) {
    return http.bodies()
        .json(exchange)
        .thenCompose(body -> {
          TopicImage topic = http.records().toRead(exchange, body.path("topic").asText());
          MetadataImage image = http.node().metadata().image();
          Resend resend =
              new Resend(
                  topic,
                  mode.apply(body),
                  body,
                  exchange.client(),
                  image,
                  http.producer().of(exchange),
                  new RedrivePartitions(
                      exchange.apis(),
                      http.feeds(),
                      marks,
                      image,
                      http.node().identity().staticConfig()),
                  http.node().clock());
          return http.records()
              .read(exchange, topic, resend::reads, logs -> Responses.json(200, resend.run(logs)));
        });
  }
}
