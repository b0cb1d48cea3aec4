package io.milena.broker.group;

import io.milena.metadata.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Builds OffsetCommit and OffsetFetch responses. */
final class OffsetResponses {

  private static final long NO_OFFSET = -1;
  private static final int NO_EPOCH = -1;

  private OffsetResponses() {}

  /** Returns a response with the same error for every partition of the request. */
  static OffsetCommitResponseData commitError(OffsetCommitRequestData data, Errors error) {
    OffsetCommitResponseData response = new OffsetCommitResponseData();
    for (OffsetCommitRequestTopic topic : data.topics()) {
      OffsetCommitResponseTopic result =
          new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      for (OffsetCommitRequestPartition partition : topic.partitions()) {
        result
            .partitions()
            .add(
                new OffsetCommitResponsePartition()
                    .setPartitionIndex(partition.partitionIndex())
                    .setErrorCode(error.code()));
      }
      response.topics().add(result);
    }
    return response;
  }

  /**
   * Returns the requested offsets, or all offsets if the request names no topics. A partition
   * without a committed offset has offset -1. If the request requires stable offsets, one that an
   * open transaction may change has the error UNSTABLE_OFFSET_COMMIT (KIP-447).
   */
  static OffsetFetchResponseGroup fetched(
      GroupRequest.FetchOffsets fetch, OffsetTable offsets, MetadataImage image) {
    OffsetFetchRequestGroup request = fetch.data();
    OffsetFetchResponseGroup response =
        new OffsetFetchResponseGroup().setGroupId(request.groupId());
    if (request.topics() == null) {
      offsets
          .all()
          .forEach((topic, ofTopic) -> {
            List<OffsetFetchResponsePartitions> partitions = new ArrayList<>(ofTopic.size());
            for (Map.Entry<Integer, CommittedOffset> entry : ofTopic.entrySet()) {
              if (!entry.getValue().isOfDeletedTopic(topic, image)) {
                partitions.add(lookUp(topic, entry.getKey(), fetch, offsets, image));
              }
            }
            if (!partitions.isEmpty()) {
              response
                  .topics()
                  .add(new OffsetFetchResponseTopics().setName(topic).setPartitions(partitions));
            }
          });
      return response;
    }
    for (OffsetFetchRequestTopics topic : request.topics()) {
      List<OffsetFetchResponsePartitions> partitions = new ArrayList<>();
      for (int partition : topic.partitionIndexes()) {
        partitions.add(lookUp(topic.name(), partition, fetch, offsets, image));
      }
      response
          .topics()
          .add(
              new OffsetFetchResponseTopics()
                  .setName(topic.name())
                  .setTopicId(topic.topicId())
                  .setPartitions(partitions));
    }
    return response;
  }

  private static OffsetFetchResponsePartitions lookUp(
      String topic,
      int partition,
      GroupRequest.FetchOffsets fetch,
      OffsetTable offsets,
      MetadataImage image) {
    if (fetch.requireStable() && offsets.isPending(new TopicPartition(topic, partition))) {
      return partition(partition, null).setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code());
    }
    CommittedOffset committed = offsets.find(topic, partition);
    return partition(
        partition,
        committed == null || committed.isOfDeletedTopic(topic, image) ? null : committed);
  }

  private static OffsetFetchResponsePartitions partition(
      int partition, @Nullable CommittedOffset committed) {
    OffsetFetchResponsePartitions response =
        new OffsetFetchResponsePartitions().setPartitionIndex(partition);
    return committed == null
        ? response.setCommittedOffset(NO_OFFSET).setCommittedLeaderEpoch(NO_EPOCH).setMetadata("")
        : response
            .setCommittedOffset(committed.offset())
            .setCommittedLeaderEpoch(committed.leaderEpoch())
            .setMetadata(committed.metadata());
  }
}
