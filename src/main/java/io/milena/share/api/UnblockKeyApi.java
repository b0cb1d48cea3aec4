package io.milena.share.api;

import io.milena.broker.LeaderLookup;
import io.milena.broker.group.share.SharePartitionKey;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.network.peer.PrivateClient;
import io.milena.replication.Replica;
import io.milena.share.Unblock;
import io.milena.share.actor.SharePartitions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles UNBLOCK_KEY for {@code bin/milena groups unblock}. The client sends it to the leader of
 * the partition. Like a reset of offsets, it needs READ on the group and on the topic.
 */
public final class UnblockKeyApi extends SingleVersionApi {

  private static final Logger LOG = LoggerFactory.getLogger(UnblockKeyApi.class);
  private static final short VERSION = 0;

  private final LeaderLookup lookup;
  private final SharePartitions partitions;

  public UnblockKeyApi(LeaderLookup lookup, SharePartitions partitions) {
    super(PrivateApiKeys.UNBLOCK_KEY, "UNBLOCK_KEY", VERSION, AccessLevel.USER);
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
    BytesWriter out = new BytesWriter();
    out.string(group);
    out.string(partition.topic());
    out.number(partition.partition());
    ByteBuffer key = request.key();
    out.bool(key != null);
    if (key != null) {
      out.bytes(Utils.toArray(key));
    }
    out.number(request.offset());
    out.bool(request.retries());
    ByteBuffer response =
        client.call(
            leader,
            PrivateApiKeys.UNBLOCK_KEY,
            VERSION,
            ByteBuffer.wrap(out.toByteArray()),
            timeoutMs);
    Errors.forCode(response.getShort()).maybeThrow();
    return response.getLong();
  }

  private record UnblockRequest(String group, String topic, int partition, Unblock unblock) {}

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    BytesReader in = new BytesReader(Utils.toArray(body), "The UNBLOCK_KEY request");
    UnblockRequest request;
    try {
      request =
          in.readFully(() ->
              new UnblockRequest(
                  in.string(),
                  in.string(),
                  in.int32(),
                  new Unblock(
                      in.bool() ? ByteBuffer.wrap(in.bytes()) : null, in.number(), in.bool())));
    } catch (UnreadableBytesException malformed) {
      throw new MalformedFrameException(String.valueOf(malformed.getMessage()));
    }
    return CompletableFuture.completedFuture((Caller) context)
        .thenCompose(caller -> unblock(caller, request))
        .handle((offset, failure) ->
            PrivateResponse.of(
                ByteBuffer.allocate(Short.BYTES + Long.BYTES)
                    .putShort((failure == null ? Errors.NONE : Errors.forException(failure)).code())
                    .putLong(failure == null ? offset : Unblock.NOT_FOUND)
                    .array()));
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
