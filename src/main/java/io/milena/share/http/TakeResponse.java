package io.milena.share.http;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpResponse;
import io.milena.broker.Stages;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.view.RecordsBody;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Acknowledgement;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Responds to a take with as many jobs as fit into the memory for one response. */
record TakeResponse(
    ShareHttpContext context,
    Exchange exchange,
    TopicImage topic,
    DeliveryJson.Format format,
    RecordsBody body) {

  /**
   * Takes up to a number of jobs, and waits for the first one for up to a number of milliseconds.
   */
  CompletionStage<HttpResponse> take(int limit, long timeoutMs) {
    return new LongPoll(
            context, exchange, format.groupTopic().groupId(), topic, limit, timeoutMs, body)
        .start()
        .thenCompose(
            round -> round.map(this::deliver).orElseGet(() -> Responses.now(respond(List.of()))));
  }

  private CompletionStage<HttpResponse> deliver(TakeRound round) {
    DeliveryJson delivery = new DeliveryJson(format, round, body);
    try {
      if (!delivery.write()) {
        // Jobs can be returned without counting an attempt only all together.
        int fitting = delivery.jobs().size();
        body.clear();
        return round.giveBack().thenComposeAsync(_ -> take(fitting, 0), context.executor());
      }
    } catch (HttpFailure noMemory) {
      var _ = round.giveBack();
      throw noMemory;
    }
    return Stages.all(delivery.oversized().entrySet().stream().map(this::release).toList())
        .thenApply(_ -> {
          if (delivery.jobs().isEmpty() && !delivery.oversized().isEmpty()) {
            throw delivery.oversized().firstEntry().getValue();
          }
          return respond(delivery.jobs());
        });
  }

  /**
   * Counts an attempt for an oversized job, so that it becomes a dead letter unless a Kafka client
   * takes it first. If this fails, the lock expires instead.
   */
  private CompletableFuture<SortedMap<Integer, HttpFailure>> release(
      Map.Entry<Receipt, HttpFailure> job) {
    String reason = String.valueOf(job.getValue().getMessage());
    return new Acknowledgements(
            context,
            exchange,
            List.of(job.getKey()),
            offset ->
                new Acknowledgement(
                    offset, offset, Acknowledgement.Type.RELEASE, Acknowledgement.BACKOFF, reason))
        .send()
        .toCompletableFuture();
  }

  private HttpResponse respond(List<byte[]> jobs) {
    return body.respond(ContentTypes.APPLICATION_JSON, "{\"jobs\":[", jobs, "]}");
  }
}
