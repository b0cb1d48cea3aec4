package io.milena.share.http;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.report.GroupReportApi;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.broker.operations.OperationException;
import io.milena.http.Blocking;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.Responses;
import io.milena.http.group.ShareGroups;
import io.milena.http.records.RecordEndpoints;
import io.milena.http.stream.Feeds;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Unblock;
import io.milena.share.api.BlockedKeys;
import io.milena.share.api.ResendMarksApi;
import io.milena.share.api.UnblockKeyApi;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and unblocks the keys that failed records block, like {@code milena groups unblock}. The
 * client needs READ on the group and on the topic. This node checks that, and then calls the
 * coordinator and the leaders with its own identity.
 */
public final class BlockedKeyEndpoints {
  private static final Logger LOG = LoggerFactory.getLogger(BlockedKeyEndpoints.class);
  private static final int TIMEOUT_MS = 15_000;

  private final HttpNode node;
  private final Feeds feeds;
  private final Bodies bodies;
  private final RecordEndpoints records;
  private final ResendMarksApi marks;

  public BlockedKeyEndpoints(
      HttpNode node, Feeds feeds, Bodies bodies, RecordEndpoints records, ResendMarksApi marks) {
    this.node = node;
    this.feeds = feeds;
    this.bodies = bodies;
    this.records = records;
    this.marks = marks;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", "/jobs:blocked", this::list),
        new Endpoint("POST", "/jobs:unblock", this::unblock));
  }

  private TopicImage topic(Exchange exchange) {
    exchange
        .client()
        .require(
            AclOperation.READ, ResourceType.GROUP, ShareHttpContext.required(exchange, "group"));
    return records.toRead(exchange, ShareHttpContext.required(exchange, "topic"));
  }

  private CompletionStage<BlockedKeys> select(Exchange exchange, TopicImage topic) {
    String group = ShareHttpContext.required(exchange, "group");
    int partition = (int) exchange.queryLong("partition", -1, 0, Integer.MAX_VALUE);
    KafkaApis apis = exchange.apis();
    return new ShareGroups(apis)
        .memberNames(group)
        .thenCompose(members -> {
          if (members.isEmpty()) {
            throw HttpFailure.of(
                Errors.GROUP_ID_NOT_FOUND, "there is no share group '" + group + "'");
          }
          return apis.retrying(() ->
              apis.coordinator(group).thenCompose(id -> Blocking.run(() -> report(id, group))));
        })
        .thenApply(report ->
            BlockedKeys.of(group, report, topic.name(), partition < 0 ? null : partition));
  }

  private ShareGroupReport report(int coordinator, String group) {
    try {
      return ShareGroupReport.orEmpty(
          GroupReportApi.call(node.nodes(), address(coordinator), group, TIMEOUT_MS).queue());
    } catch (IOException failure) {
      throw new NetworkException(
          "the group's coordinator is unreachable: " + failure.getMessage(), failure);
    }
  }

  private InetSocketAddress address(int nodeId) {
    NodeImage peer = node.metadata().image().nodes().get(nodeId);
    if (peer == null) {
      throw HttpFailure.of(Errors.LEADER_NOT_AVAILABLE);
    }
    return new InetSocketAddress(peer.endpointForNodes().host(), peer.endpointForNodes().port());
  }

  private CompletionStage<HttpResponse> list(Exchange exchange) {
    TopicImage topic = topic(exchange);

    var source =
        new RedrivePartitions(
            exchange.apis(), feeds, marks, node.metadata().image(), node.identity().staticConfig());
    // Reading the keys counts as a search, but the source opens the logs that it needs itself.
    return select(exchange, topic)
        .thenCompose(keys -> records.read(exchange, topic, _ -> false, _ -> list(keys, source)));
  }

  private static HttpResponse list(BlockedKeys keys, RedrivePartitions source) {
    ObjectNode response = Responses.object().put("count", keys.count());
    ArrayNode rows = response.putArray("keys");
    ArrayNode warnings = response.putArray("warnings");
    keys.warnings().forEach(warnings::add);
    for (BlockedKeys.Blocker each : keys.list(source, warnings::add)) {
      rows.addObject()
          .put("partition", each.partition().partition())
          .put("offset", each.offset())
          .put("key", each.key());
    }
    return Responses.json(200, response);
  }

  private CompletionStage<HttpResponse> unblock(Exchange exchange) {
    TopicImage topic = topic(exchange);
    return bodies
        .json(exchange)
        .thenApply(BlockedKeyEndpoints::request)
        .thenCompose(request ->
            select(exchange, topic)
                .thenCompose(keys -> Blocking.run(() -> unblock(exchange, keys, request))));
  }

  private static Unblock request(JsonNode body) {
    if (body.hasNonNull("key") == body.hasNonNull("offset")) {
      throw HttpFailure.badRequest("specify either the key, or the offset of the failed job");
    }
    return Unblock.of(
        body.hasNonNull("key") ? body.path("key").asText() : null,
        body.path("offset").asLong(-1),
        body.path("retry").asBoolean());
  }

  private HttpResponse unblock(Exchange exchange, BlockedKeys keys, Unblock request) {
    ObjectNode response = Responses.object();
    ArrayNode rows = response.putArray("unblocked");
    keys.warnings().forEach(response.putArray("warnings")::add);
    keys.unblock(
            request,
            (partition, _) ->
                Blocking.await(
                    exchange
                        .apis()
                        .retrying(() ->
                            Blocking.run(() -> send(exchange, keys.group(), partition, request)))))
        .forEach((partition, offset) ->
            rows.addObject().put("partition", partition.partition()).put("offset", offset));
    return Responses.json(200, response);
  }

  /**
   * Throws a retriable exception only if the leader has done nothing. Otherwise, a second attempt
   * could skip the next record of the key too.
   */
  private long send(Exchange exchange, String group, TopicPartition partition, Unblock request) {
    InetSocketAddress leader =
        address(exchange.apis().leader(partition).orElse(ReplicaSetImage.NO_LEADER));
    try {
      long offset = UnblockKeyApi.call(node.nodes(), leader, group, partition, request, TIMEOUT_MS);
      if (offset >= 0) {
        LOG.info(
            "{} unblocked a key of share group {} over HTTP, at offset {} of {}",
            exchange.client().principal(),
            group,
            offset,
            partition);
      }
      return offset;
    } catch (CoordinatorLoadInProgressException loading) {
      throw loading;
    } catch (IOException | ApiException failure) {
      throw new OperationException(
          Errors.UNKNOWN_SERVER_ERROR,
          "the leader of %s did not confirm the change (%s): check GET /jobs:blocked before you try again"
              .formatted(partition, failure.getMessage()));
    }
  }
}
