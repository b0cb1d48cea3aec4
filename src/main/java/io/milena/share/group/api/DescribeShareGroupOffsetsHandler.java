package io.milena.share.group.api;

import io.milena.broker.Stages;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.RequestContext;
import io.milena.share.SharePartitionKey;
import io.milena.share.group.ShareRequest;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateStore;
import io.milena.share.state.ShareStateSummary;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles DescribeShareGroupOffsets, which returns the start offset and the lag (KIP-1226) of
 * share-partitions. Both are -1 for a partition without state, and the lag is also -1 while the
 * partition has no leader.
 */
final class DescribeShareGroupOffsetsHandler extends ShareGroupHandler {

  private final ShareStateStore store;
  private final LeaderOffsets offsets;

  DescribeShareGroupOffsetsHandler(
      GroupCoordinator coordinator,
      MetadataService metadata,
      ShareStateStore store,
      LeaderOffsets offsets) {
    super(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, 0, 1, coordinator, metadata);
    this.store = store;
    this.offsets = offsets;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    List<CompletableFuture<DescribeShareGroupOffsetsResponseGroup>> groups = new ArrayList<>();
    for (var requested : ((DescribeShareGroupOffsetsRequestData) message).groups()) {
      groups.add(
          submit(
                  context,
                  AclOperation.DESCRIBE,
                  new ShareRequest.ListPartitions(requested.groupId()))
              .thenCompose(group ->
                  group.errorCode() == Errors.NONE.code()
                      ? describe(context, requested, group)
                      : CompletableFuture.completedFuture(group)));
    }
    return Stages.all(groups).thenApply(new DescribeShareGroupOffsetsResponseData()::setGroups);
  }

  /** Completes a group's entry, which initially lists all partitions that have state. */
  private CompletionStage<DescribeShareGroupOffsetsResponseGroup> describe(
      RequestContext context,
      DescribeShareGroupOffsetsRequestGroup requested,
      DescribeShareGroupOffsetsResponseGroup group) {
    Set<SharePartitionKey> withState = keysOf(group).keySet();
    if (requested.topics() == null) {
      group
          .topics()
          .removeIf(
              it -> !context.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, it.topicName()));
    } else {
      group.setTopics(requested.topics().stream().map(it -> entryFor(context, it)).toList());
    }
    var partitions = keysOf(group);
    partitions.keySet().retainAll(withState);

    Map<SharePartitionKey, ShareStateSummary> summaries = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> reads = new ArrayList<>();
    partitions.forEach((key, entries) ->
        reads.add(
            store
                .summary(key)
                .thenAccept(summary -> summaries.put(key, summary))
                .exceptionally(_ -> {
                  entries.forEach(it -> setError(it, Errors.COORDINATOR_NOT_AVAILABLE));
                  return null;
                })));
    // The end offsets are read last, so that they are not older than the state.
    return Stages.all(reads)
        .thenCompose(_ ->
            offsets.find(
                context.apiVersion() == 0 ? Set.of() : summaries.keySet(),
                ListOffsetsRequest.LATEST_TIMESTAMP,
                IsolationLevel.READ_UNCOMMITTED))
        .thenApply(ends -> {
          partitions.forEach((key, entries) -> {
            ShareStateSummary summary = summaries.get(key);
            if (summary != null) {
              entries.forEach(it -> setOffsets(it, summary, ends.getOrDefault(key, -1L)));
            }
          });
          return group;
        });
  }

  private static void setOffsets(
      DescribeShareGroupOffsetsResponsePartition partition, ShareStateSummary summary, long end) {
    partition.setStartOffset(summary.startOffset()).setLeaderEpoch(summary.leaderEpoch());
    if (end >= 0 && summary.startOffset() != ShareState.NO_OFFSET) {
      partition.setLag(Math.max(0, end - summary.startOffset() - summary.completeCount()));
    }
  }

  private DescribeShareGroupOffsetsResponseTopic entryFor(
      RequestContext context, DescribeShareGroupOffsetsRequestTopic requested) {
    var entry = new DescribeShareGroupOffsetsResponseTopic().setTopicName(requested.topicName());
    Errors error = context.check(AclOperation.DESCRIBE, ResourceType.TOPIC, requested.topicName());
    TopicImage topic = metadata.image().topic(requested.topicName());
    if (error == Errors.NONE && topic != null) {
      entry.setTopicId(topic.id());
    }
    for (int index : requested.partitions()) {
      var partition =
          new DescribeShareGroupOffsetsResponsePartition()
              .setPartitionIndex(index)
              .setStartOffset(ShareState.NO_OFFSET)
              .setLeaderEpoch(-1);
      if (error != Errors.NONE) {
        setError(partition, error);
      }
      entry.partitions().add(partition);
    }
    return entry;
  }

  private static void setError(DescribeShareGroupOffsetsResponsePartition partition, Errors error) {
    partition
        .setStartOffset(ShareState.NO_OFFSET)
        .setErrorCode(error.code())
        .setErrorMessage(error.message());
  }

  /** Returns a group's partition entries by key. A request can name a partition repeatedly. */
  private static Map<SharePartitionKey, List<DescribeShareGroupOffsetsResponsePartition>> keysOf(
      DescribeShareGroupOffsetsResponseGroup group) {
    Map<SharePartitionKey, List<DescribeShareGroupOffsetsResponsePartition>> byKey =
        new HashMap<>();
    for (var topic : group.topics()) {
      for (var partition : topic.partitions()) {
        var key =
            new SharePartitionKey(group.groupId(), topic.topicId(), partition.partitionIndex());
        byKey.computeIfAbsent(key, _ -> new ArrayList<>(1)).add(partition);
      }
    }
    return byKey;
  }
}
