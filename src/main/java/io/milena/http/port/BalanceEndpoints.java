package io.milena.http.port;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.broker.balance.BalanceOperations;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.image.NodeMode;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Serves replica balancing: its progress, rebalances, node modes and replication factors. */
public final class BalanceEndpoints {

  private static final JsonMapper JSON =
      JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();

  private final BalanceOperations operations;
  private final Bodies bodies;

  public BalanceEndpoints(BalanceOperations operations, Bodies bodies) {
    this.operations = operations;
    this.bodies = bodies;
  }

  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint(
            "GET", "/cluster/balance", exchange -> show(operations.status(exchange.client()))),
        new Endpoint("POST", "/cluster/rebalance", this::rebalance),
        new Endpoint(
            "DELETE",
            "/cluster/rebalance",
            exchange -> accepted(operations.cancelRebalance(exchange.client()))),
        new Endpoint("PUT", "/cluster/nodes/{broker_id}/mode", this::changeMode),
        new Endpoint(
            "PUT", "/cluster/topics/{topic}/replication-factor", this::changeReplicationFactor));
  }

  private CompletionStage<HttpResponse> rebalance(Exchange exchange) {
    boolean includesManual = exchange.queryFlag("include_manual", false);
    return exchange.queryFlag("dry_run", false)
        ? show(operations.previewRebalance(exchange.client(), includesManual))
        : accepted(operations.rebalance(exchange.client(), includesManual));
  }

  private CompletionStage<HttpResponse> changeMode(Exchange exchange) {
    int node = exchange.pathInt("broker_id");
    return accepted(
        bodies
            .object(exchange)
            .thenCompose(body ->
                operations.changeMode(exchange.client(), node, mode(body.path("mode").asText()))));
  }

  private static NodeMode mode(String name) {
    return Stream.of(NodeMode.values())
        .filter(mode -> mode.toString().equals(name))
        .findFirst()
        .orElseThrow(
            () -> HttpFailure.badRequest("specify a mode: active, maintenance or decommissioning"));
  }

  private CompletionStage<HttpResponse> changeReplicationFactor(Exchange exchange) {
    return accepted(
        bodies
            .object(exchange)
            .thenCompose(body -> {
              JsonNode factor = body.path("replication_factor");
              if (!factor.isInt()) {
                throw HttpFailure.badRequest("specify a whole number: {\"replication_factor\": 3}");
              }
              return operations.changeReplicationFactor(
                  exchange.client(), exchange.path("topic"), factor.intValue());
            }));
  }

  private static CompletionStage<HttpResponse> show(CompletionStage<BalanceStatus> status) {
    return status.thenApply(each -> Responses.json(200, JSON.valueToTree(each)));
  }

  /** Responds with 202, because the replicas move after the response. */
  private static CompletionStage<HttpResponse> accepted(CompletionStage<Void> change) {
    return change.thenApply(_ -> HttpResponse.create().withStatus(202));
  }
}
