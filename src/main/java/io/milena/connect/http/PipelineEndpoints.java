package io.milena.connect.http;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Verdict;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerRequest.Action;
import io.milena.connect.pipeline.message.WorkerResponse;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.port.HttpServices;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** Serves {@code /pipelines}, the HTTP equivalent of {@code bin/milena connect}. */
public final class PipelineEndpoints {

  private static final Map<String, Action> ACTIONS =
      Map.of(
          "restart",
          Action.RESTART,
          "pause",
          Action.PAUSE,
          "resume",
          Action.RESUME,
          "reset",
          Action.RESET);

  private final WorkerCalls workers;
  private final Bodies bodies;

  public PipelineEndpoints(HttpServices http) {
    this.workers = new WorkerCalls(http);
    this.bodies = http.bodies();
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", "/pipelines", this::list),
        new Endpoint("GET", "/pipelines:examples", this::examples),
        new Endpoint("GET", "/pipelines/{name}", this::describe),
        new Endpoint("PUT", "/pipelines/{name}", this::apply),
        new Endpoint("POST", "/pipelines/{name}", this::act),
        new Endpoint("DELETE", "/pipelines/{name}", exchange -> done(exchange, Action.REMOVE)));
  }

  private CompletionStage<HttpResponse> list(Exchange exchange) {
    return workers.overview(exchange).thenApply(overview -> Responses.json(200, overview.json()));
  }

  private CompletionStage<HttpResponse> examples(Exchange exchange) {
    return workers
        .overview(exchange)
        .thenApply(overview -> {
          ObjectNode response = Responses.object();
          ArrayNode examples = response.putArray("examples");
          for (KnownConnector known : KnownConnector.ALL) {
            examples
                .addObject()
                .put("name", known.name())
                .put("purpose", known.purpose())
                .put(
                    "installed",
                    overview.workers().stream()
                        .anyMatch(
                            worker -> worker.connectors().contains(known.classes().getFirst())))
                .put("text", known.example());
          }
          return Responses.json(200, response);
        });
  }

  private CompletionStage<HttpResponse> describe(Exchange exchange) {
    return workers
        .call(exchange, WorkerRequest.of(Action.DESCRIBE, exchange.path("name"), List.of()))
        .thenApply(response -> Responses.json(200, Messages.tree(response.settings().getFirst())));
  }

  private CompletionStage<HttpResponse> apply(Exchange exchange) {
    boolean isDryRun = exchange.queryFlag("dry_run", false);
    Action replace = isDryRun ? Action.DRY_RUN : Action.APPLY;
    Action edit = isDryRun ? Action.EDIT_DRY_RUN : Action.EDIT;
    return bodies
        .object(exchange)
        .thenCompose(body ->
            workers.call(
                exchange,
                WorkerRequest.of(
                    body.has("revision") ? edit : replace,
                    body.path("revision").asText(),
                    List.of(file(exchange.path("name"), body)))))
        .thenApply(response -> {
          Verdict verdict = response.pipelines().getFirst();
          if (!isDryRun && !verdict.errors().isEmpty()) {
            throw new HttpFailure(422, 422, verdict.errorSummary());
          }
          return Responses.json(200, Messages.tree(verdict));
        });
  }

  private static PipelineFile file(String name, JsonNode body) {
    String text = body.path("text").asText();
    if (body.size() != (body.has("revision") ? 2 : 1)
        || text.isBlank()
        || text.length() > PipelineFile.BYTES_MAX) {
      throw HttpFailure.badRequest(
          "the body must be {\"text\": the pipeline file}, with at most %d characters and an optional revision"
              .formatted(PipelineFile.BYTES_MAX));
    }
    return new PipelineFile(
        "", name + (text.strip().startsWith("{") ? ".json" : ".properties"), text);
  }

  private CompletionStage<HttpResponse> act(Exchange exchange) {
    return bodies
        .object(exchange)
        .thenCompose(body -> {
          Action action = ACTIONS.get(body.path("action").asText());
          if (action == null) {
            throw HttpFailure.badRequest("action must be restart, pause, resume or reset");
          }
          return done(exchange, action);
        });
  }

  private CompletionStage<HttpResponse> done(Exchange exchange, Action action) {
    return workers
        .call(exchange, WorkerRequest.of(action, exchange.path("name"), List.of()))
        .thenApply(WorkerResponse::pipelines)
        .thenApply(verdicts ->
            verdicts.isEmpty() || verdicts.getFirst().findings().isEmpty()
                ? HttpResponse.create().withStatus(204)
                : Responses.json(200, Messages.tree(verdicts.getFirst())));
  }
}
