package io.milena.broker.monitor.report;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Traffic;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles TOPIC_CLIENTS, which returns the clients that have used a topic on this node, and those
 * of its groups that read the topic. It needs DESCRIBE on the topic. The caller sees only the
 * groups that it may describe, and the clients only if it may describe the cluster.
 */
public final class TopicClientsApi
    extends RpcHandler<TopicClientsApi.Request, TopicClientsApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.TOPIC_CLIENTS,
          "TOPIC_CLIENTS",
          AccessLevel.USER,
          Request.class,
          Response.class);

  /** The name of the topic. */
  public record Request(String topic) {}

  /** The clients and the group IDs, both of which are empty if the topic does not exist. */
  public record Response(List<Traffic.Use> clients, List<String> groups) {}

  private final MetadataService metadata;
  private final NodeReporter reporter;
  private final Traffic traffic;

  public TopicClientsApi(MetadataService metadata, NodeReporter reporter, Traffic traffic) {
    super(RPC);
    this.metadata = metadata;
    this.reporter = reporter;
    this.traffic = traffic;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return CompletableFuture.supplyAsync(
        () -> describe((Caller) context, request.topic()), BacklogReader.THREADS);
  }

  private Response describe(Caller caller, String name) {
    caller.require(AclOperation.DESCRIBE, ResourceType.TOPIC, name);
    TopicImage topic = metadata.image().topic(name);
    if (topic == null) {
      return new Response(List.of(), List.of());
    }
    return new Response(
        caller.allowsOnCluster(AclOperation.DESCRIBE)
            ? traffic.uses().stream().filter(use -> use.user().topic().equals(name)).toList()
            : List.of(),
        reporter.groups().stream()
            .filter(group -> group.reads(name, topic.id()))
            .map(GroupStatus::groupId)
            .filter(id -> caller.allows(AclOperation.DESCRIBE, ResourceType.GROUP, id))
            .toList());
  }
}
