package io.milena.share.api;

import io.milena.broker.LeaderLookup;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.share.SharePartitionKey;
import io.milena.share.Unblock;
import io.milena.share.actor.SharePartitions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles UNBLOCK_KEY for {@code bin/milena groups unblock}. The client sends it to the leader of
 * the partition. Like a reset of offsets, it needs READ on the group and on the topic.
 */
public final class UnblockKeyApi
    extends RpcHandler<UnblockKeyApi.UnblockRequest, UnblockKeyApi.Response> {

  public static final Rpc<UnblockRequest, Response> RPC =
      Rpc.of(
          PrivateApiKeys.UNBLOCK_KEY,
          "UNBLOCK_KEY",
          AccessLevel.USER,
          UnblockRequest.class,
          Response.class);

  private static final Logger LOG = LoggerFactory.getLogger(UnblockKeyApi.class);

  record UnblockRequest(String group, String topic, int partition, Unblock unblock) {}

  record Response(long offset) {}

  private final LeaderLookup lookup;
  private final SharePartitions partitions;

  public UnblockKeyApi(LeaderLookup lookup, SharePartitions partitions) {
    super(RPC);
    this.lookup = lookup;
    this.partitions = partitions;
  }

  /**
   * Sends the request to the leader of a partition.
   *
   * @return the result of {@link SharePartitions#unblock}
   * @throws ApiException if the leader rejects the request
   */
  public static long call(
      PrivateClient client,
      InetSocketAddress leader,
      String group,
      TopicPartition partition,
      Unblock request,
      int timeoutMs)
      throws IOException {
    UnblockRequest body =
        new UnblockRequest(group, partition.topic(), partition.partition(), request);
    return RPC.call(client, leader, body, timeoutMs).offset();
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, UnblockRequest request) {
    return unblock((Caller) context, request).thenApply(Response::new);
  }

  private CompletionStage<Long> unblock(Caller caller, UnblockRequest request) {
    caller.require(AclOperation.READ, ResourceType.GROUP, request.group());
    caller.require(AclOperation.READ, ResourceType.TOPIC, request.topic());
    Replica found = lookup.find(request.topic(), request.partition());
    lookup
        .check(request.topic(), request.partition(), found, found == null ? null : found.view(), -1)
        .maybeThrow();
    Replica replica = Objects.requireNonNull(found);
    SharePartitionKey key =
        new SharePartitionKey(request.group(), replica.topicId(), request.partition());
    // The status fails for a group without state, so that arbitrary group IDs start no actors.
    return partitions
        .status(key, replica)
        .thenCompose(status ->
            status.counts().lag() == 0
                ? CompletableFuture.completedFuture(Unblock.NOT_FOUND)
                : partitions.unblock(key, replica, request.unblock()))
        .thenApply(offset -> {
          if (offset >= 0) {
            LOG.info(
                "{} unblocked a key of share group {} by {} offset {} of {}",
                caller.principal(),
                request.group(),
                request.unblock().retries() ? "retrying" : "skipping",
                offset,
                replica.partition());
          }
          return offset;
        });
  }
}
