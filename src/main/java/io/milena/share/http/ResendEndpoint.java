package io.milena.share.http;

import akka.http.javadsl.model.HttpResponse;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.Responses;
import io.milena.http.port.HttpServices;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.concurrent.CompletionStage;

/** Serves {@code POST /records:resend}, which produces records again, usually dead letters. */
public final class ResendEndpoint {

  private final HttpServices http;

  public ResendEndpoint(HttpServices http) {
    this.http = http;
  }

  public Endpoint endpoint() {
    return new Endpoint("POST", "/records:resend", this::resend).producing();
  }

  private CompletionStage<HttpResponse> resend(Exchange exchange) {
    return http.bodies()
        .json(exchange)
        .thenCompose(body -> {
          TopicImage topic = http.records().toRead(exchange, body.path("topic").asText());
          MetadataImage image = http.node().metadata().image();
          Resend resend =
              new Resend(
                  topic,
                  body,
                  exchange.client(),
                  image,
                  http.producer().of(exchange),
                  new RedrivePartitions(
                      exchange.apis(), http.feeds(), image, http.node().identity().staticConfig()),
                  http.node().clock());
          return http.records()
              .read(exchange, topic, resend::reads, logs -> Responses.json(200, resend.run(logs)));
        });
  }
}
