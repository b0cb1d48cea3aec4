package io.milena.broker.topics;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/**
 * TOPIC_STORAGE: returns the sizes of the partitions of a topic that this node leads. It needs
 * DESCRIBE on the topic.
 */
public final class TopicStorageApi
    extends RpcHandler<TopicStorageApi.Request, TopicStorageApi.Response> {
  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.TOPIC_STORAGE,
          "TOPIC_STORAGE",
          AccessLevel.USER,
          Request.class,
          Response.class);

  public record Request(String topic) {}

  /** The sizes, and the age of the last restore point, which is -1 if there is none. */
  public record Response(List<Sizes> partitions, long restorePointAgeMs) {}

  /** The bytes of a partition on its leader's disk and in the bucket, which can overlap. */
  public record Sizes(int partition, long localBytes, long remoteBytes) {}

  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final Clock clock;

  public TopicStorageApi(MetadataService metadata, ReplicaDirectory replicas, Clock clock) {
    super(RPC);
    this.metadata = metadata;
    this.replicas = replicas;
    this.clock = clock;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    ((Caller) context).require(AclOperation.DESCRIBE, ResourceType.TOPIC, request.topic());
    MetadataImage image = metadata.image();
    TopicImage topic = image.topic(request.topic());
    List<Sizes> sizes = new ArrayList<>();
    for (int partition = 0; topic != null && topic.has(partition); partition++) {
      Replica replica = replicas.find(topic.id(), new TopicPartition(topic.name(), partition));
      if (replica != null && replica.view().role() == ReplicaRole.LEADER) {
        sizes.add(
            new Sizes(
                partition,
                replica.view().log().sizeBytes(),
                image.tier().pointer(topic.id(), partition).sizeBytes()));
      }
    }
    long pointMs = image.tier().state().lastPointMs();
    return CompletableFuture.completedStage(
        new Response(sizes, pointMs < 0 ? -1 : Math.max(0, clock.wallClockMs() - pointMs)));
  }
}
