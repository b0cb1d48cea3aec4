package io.milena.group;

import io.milena.coordinator.Effects;
import io.milena.coordinator.Moment;
import io.milena.coordinator.WriteErrors;
import io.milena.group.GroupRequest.CommitOffsets;
import io.milena.group.GroupRequest.DeleteOffsets;
import io.milena.group.GroupRequest.FetchOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Validates and handles requests that commit, fetch and delete offsets, and determines when offsets
 * expire (KIP-211, KIP-496).
 */
final class OffsetRules {

  private static final short FIRST_VERSION_WITH_NOT_FOUND = 9;

  private final String groupId;
  private final GroupConfig config;
  private final Membership members;
  private final Rebalance rebalance;
  private final Appends appends;
  private final OffsetTable offsets = new OffsetTable();

  OffsetRules(
      String groupId,
      GroupConfig config,
      Membership members,
      Rebalance rebalance,
      Appends appends) {
    this.groupId = groupId;
    this.config = config;
    this.members = members;
    this.rebalance = rebalance;
    this.appends = appends;
  }

  OffsetTable table() {
    return offsets;
  }

  void commit(long requestId, CommitOffsets request, boolean groupExists, Moment now, Effects out) {
    OffsetCommitRequestData data = request.data();
    Errors error = validateCommit(request, groupExists);
    if (error != Errors.NONE) {
      out.reply(requestId, request.errorResponse(error));
      return;
    }
    Member member = members.find(data.memberId());
    if (member != null) {
      rebalance.keepAlive(member, now);
    }
    OptionalLong expireTimestampMs =
        data.retentionTimeMs() < 0
            ? OptionalLong.empty()
            : OptionalLong.of(now.wallClockMs() + data.retentionTimeMs());
    OffsetCommitResponseData response = new OffsetCommitResponseData();
    List<GroupRecord> records = new ArrayList<>();
    for (OffsetCommitRequestTopic topic : data.topics()) {
      OffsetCommitResponseTopic result =
          new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      for (OffsetCommitRequestPartition partition : topic.partitions()) {
        String metadata = partition.committedMetadata();
        String stored = metadata == null ? "" : metadata;
        boolean fits = stored.length() <= config.offsetMetadataMaxLength();
        if (fits) {
          records.add(
              new GroupRecord.OffsetStored(
                  groupId,
                  new TopicPartition(topic.name(), partition.partitionIndex()),
                  new CommittedOffset(
                      partition.committedOffset(),
                      partition.committedLeaderEpoch(),
                      stored,
                      now.wallClockMs(),
                      expireTimestampMs,
                      topic.topicId())));
        }
        result
            .partitions()
            .add(
                new OffsetCommitResponsePartition()
                    .setPartitionIndex(partition.partitionIndex())
                    .setErrorCode((fits ? Errors.NONE : Errors.OFFSET_METADATA_TOO_LARGE).code()));
      }
      response.topics().add(result);
    }
    if (records.isEmpty()) {
      out.reply(requestId, response);
    } else {
      appends.begin(
          out,
          new PendingAppend.Response(
              records,
              request.producer(),
              requestId,
              response,
              failure -> request.errorResponse(toCommitError(failure))));
    }
  }

  private static Errors toCommitError(Errors failure) {
    return switch (failure) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE ->
          Errors.INVALID_COMMIT_OFFSET_SIZE;
      default -> WriteErrors.toClient(failure);
    };
  }

  private Errors validateCommit(CommitOffsets request, boolean groupExists) {
    OffsetCommitRequestData data = request.data();
    int generation = data.generationIdOrMemberEpoch();
    if (!groupExists && generation >= 0) {
      return request.version() >= FIRST_VERSION_WITH_NOT_FOUND
          ? Errors.GROUP_ID_NOT_FOUND
          : Errors.ILLEGAL_GENERATION;
    }
    if (rebalance.state() == GroupState.DEAD) {
      return Errors.COORDINATOR_NOT_AVAILABLE;
    }
    if (generation < 0 && rebalance.state() == GroupState.EMPTY) {
      return Errors.NONE; // A simple consumer, or an administrator.
    }
    boolean transactional = request.producer() != null;
    if (generation < 0 && data.memberId().isEmpty() && data.groupInstanceId() == null) {
      // Older transactional clients send no membership information. They are fenced by their
      // transaction instead.
      return transactional ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID;
    }
    Errors error = members.validate(data.memberId(), data.groupInstanceId());
    if (error != Errors.NONE) {
      return error;
    }
    if (generation != rebalance.generation()) {
      return Errors.ILLEGAL_GENERATION;
    }
    return !transactional && rebalance.state() == GroupState.COMPLETING_REBALANCE
        ? Errors.REBALANCE_IN_PROGRESS
        : Errors.NONE;
  }

  void fetch(long requestId, FetchOffsets request, Effects out) {
    out.reply(
        requestId,
        rebalance.state() == GroupState.DEAD
            ? request.errorResponse(Errors.GROUP_ID_NOT_FOUND)
            : OffsetResponses.fetched(request.data(), offsets, request.requireStable()));
  }

  void delete(long requestId, DeleteOffsets request, boolean groupExists, Effects out) {
    if (!groupExists || rebalance.state() == GroupState.DEAD) {
      out.reply(requestId, request.errorResponse(Errors.GROUP_ID_NOT_FOUND));
      return;
    }
    if (rebalance.state() != GroupState.EMPTY && !members.isConsumerGroup()) {
      out.reply(requestId, request.errorResponse(Errors.NON_EMPTY_GROUP));
      return;
    }
    Set<TopicPartition> beingStored = appends.partitionsBeingStored();
    OffsetDeleteResponseData response = new OffsetDeleteResponseData();
    List<GroupRecord> records = new ArrayList<>();
    for (OffsetDeleteRequestTopic topic : request.data().topics()) {
      OffsetDeleteResponseTopic result = new OffsetDeleteResponseTopic().setName(topic.name());
      Errors error = isSubscribed(topic.name()) ? Errors.GROUP_SUBSCRIBED_TO_TOPIC : Errors.NONE;
      for (OffsetDeleteRequestPartition index : topic.partitions()) {
        TopicPartition partition = new TopicPartition(topic.name(), index.partitionIndex());
        if (error == Errors.NONE
            && (beingStored.contains(partition)
                || offsets.isPending(partition)
                || offsets.find(partition.topic(), partition.partition()) != null)) {
          records.add(new GroupRecord.OffsetTombstone(groupId, partition));
        }
        result
            .partitions()
            .add(
                new OffsetDeleteResponsePartition()
                    .setPartitionIndex(index.partitionIndex())
                    .setErrorCode(error.code()));
      }
      response.topics().add(result);
    }
    if (records.isEmpty()) {
      out.reply(requestId, response);
    } else {
      appends.begin(
          out,
          new PendingAppend.Response(
              records,
              requestId,
              response,
              failure -> request.errorResponse(WriteErrors.toClient(failure))));
    }
  }

  private boolean isSubscribed(String topic) {
    return rebalance
        .subscribedTopics()
        .map(topics -> topics.contains(topic))
        .orElse(members.isConsumerGroup());
  }

  /**
   * Returns tombstones for all offsets that are committed, pending in a transaction or being
   * written.
   */
  List<GroupRecord> tombstonesForAll() {
    Set<TopicPartition> partitions = appends.partitionsBeingStored();
    offsets.forEach((partition, _) -> partitions.add(partition));
    offsets.pending().forEach(partitions::add);
    List<GroupRecord> records = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      records.add(new GroupRecord.OffsetTombstone(groupId, partition));
    }
    return records;
  }

  /** Returns tombstones for the offsets of deleted topics. */
  List<GroupRecord> tombstonesForTopics(Set<String> topics) {
    List<GroupRecord> records = new ArrayList<>();
    for (GroupRecord record : tombstonesForAll()) {
      if (record instanceof GroupRecord.OffsetTombstone forgotten
          && topics.contains(forgotten.partition().topic())) {
        records.add(record);
      }
    }
    return records;
  }

  /**
   * Returns tombstones for expired offsets (KIP-211). For an empty group, the retention period
   * starts when the group became empty. For a simple consumer, it starts at each commit. In a group
   * with members, only the offsets of topics that are no longer subscribed expire, and their
   * retention period starts at the commit.
   */
  List<GroupRecord> expired(long nowMs) {
    boolean empty = rebalance.state() == GroupState.EMPTY;
    boolean simple = members.protocolType() == null;
    boolean settled =
        members.isConsumerGroup()
            && rebalance.state() == GroupState.STABLE
            && rebalance.subscribedTopics().isPresent();
    List<GroupRecord> records = new ArrayList<>();
    if (!empty && !settled) {
      return records;
    }
    long emptySinceMs = rebalance.stateTimestampMs();
    Set<TopicPartition> beingStored = appends.partitionsBeingStored();
    offsets.forEach((partition, offset) -> {
      long retainedSinceMs =
          empty && !simple && emptySinceMs >= 0 ? emptySinceMs : offset.commitTimestampMs();
      boolean over =
          offset.expireTimestampMs().isPresent()
              ? nowMs >= offset.expireTimestampMs().getAsLong()
              : nowMs - retainedSinceMs >= config.offsetsRetentionMs();
      boolean needed =
          beingStored.contains(partition)
              || offsets.isPending(partition)
              || (!empty && isSubscribed(partition.topic()));
      if (over && !needed) {
        records.add(new GroupRecord.OffsetTombstone(groupId, partition));
      }
    });
    return records;
  }
}
