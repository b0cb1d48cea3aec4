package io.milena.broker.group;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupRequest.DeleteOffsets;
import io.milena.broker.group.GroupRequest.FetchOffsets;
import io.milena.common.Durations;
import io.milena.common.notation.Excerpts;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.image.MetadataImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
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
import org.jspecify.annotations.Nullable;

/**
 * Validates and handles requests that commit, fetch and delete offsets, and determines when offsets
 * expire (KIP-211, KIP-496).
 */
final class OffsetRules {

  private static final short FIRST_VERSION_WITH_NOT_FOUND = 9;

  private final String groupId;
  private final GroupConfig config;
  private final Supplier<MetadataImage> image;
  private final BiPredicate<TopicPartition, CommittedOffset> keepsOffset;
  private final Appends appends;
  private final OffsetTable offsets = new OffsetTable();

  OffsetRules(String groupId, GroupEnvironment environment, Appends appends) {
    this.groupId = groupId;
    this.config = environment.config();
    this.image = environment.metadata();
    this.keepsOffset = environment.keepsOffset();
    this.appends = appends;
  }

  /**
   * Applies a record if it concerns offsets.
   *
   * @param producerId the producer in whose transaction the record was written, or null
   */
  void replay(GroupRecord record, @Nullable Long producerId) {
    switch (record) {
      case GroupRecord.OffsetStored it when producerId != null ->
          offsets.addPending(it.partition(), producerId, it.offset());
      case GroupRecord.OffsetStored it -> offsets.put(it.partition(), it.offset());
      case GroupRecord.OffsetTombstone it -> offsets.remove(it.partition());
      case GroupRecord.Stored _, GroupRecord.Tombstone _, GroupRecord.Unknown _ -> {}
    }
  }

  OffsetTable table() {
    return offsets;
  }

  /**
   * Returns the heap that a commit adds. An offset replaces the previous one, except in a
   * transaction, so most commits add nothing.
   */
  long growthBytes(CommitOffsets request) {
    long bytes = 0;
    for (OffsetCommitRequestTopic topic : request.data().topics()) {
      for (OffsetCommitRequestPartition partition : topic.partitions()) {
        CommittedOffset replaced =
            request.isTransactional()
                ? null
                : offsets.find(topic.name(), partition.partitionIndex());
        long added = OffsetTable.heapBytes(Objects.toString(partition.committedMetadata(), ""));
        bytes += Math.max(0, added - OffsetTable.heapBytes(replaced));
      }
    }
    return bytes;
  }

  void commit(
      long requestId,
      CommitOffsets request,
      GroupProtocol protocol,
      boolean groupExists,
      boolean hasHadMembers,
      Moment now,
      Effects out) {
    OffsetCommitRequestData data = request.data();
    Errors error = validateCommit(request, protocol, groupExists, now);
    if (error != Errors.NONE) {
      out.reply(requestId, request.errorResponse(error));
      return;
    }
    OptionalLong expireTimestampMs =
        data.retentionTimeMs() < 0
            ? OptionalLong.empty()
            : OptionalLong.of(Durations.deadlineMs(now.wallClockMs(), data.retentionTimeMs()));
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
      List<String> resets =
          request.isAnonymous() && !request.isTransactional()
              ? resets(records, hasHadMembers)
              : List.of();
      appends.begin(
          new Appends.Pending(
              records,
              request.producer(),
              (outcome, _, effects) -> {
                if (!resets.isEmpty() && WriteErrors.isInLog(outcome)) {
                  request.onReset().accept(Excerpts.list(resets));
                }
                effects.reply(
                    requestId,
                    outcome == Errors.NONE
                        ? response
                        : request.errorResponse(toCommitError(outcome)));
              }),
          out);
    }
  }

  /**
   * Describes the offsets that a client outside the group moves. A consumer with manually assigned
   * partitions sends the same request as an administrator, so only a move backward counts in a
   * group that has never had members.
   */
  private List<String> resets(List<GroupRecord> records, boolean hasHadMembers) {
    List<String> resets = new ArrayList<>();
    for (GroupRecord record : records) {
      if (record instanceof GroupRecord.OffsetStored(_, var partition, var next)) {
        CommittedOffset previous = offsets.find(partition.topic(), partition.partition());
        long from = previous == null ? -1 : previous.offset();
        if (hasHadMembers ? next.offset() != from : next.offset() < from) {
          resets.add(partition + " from " + from + " to " + next.offset());
        }
      }
    }
    return resets;
  }

  private static Errors toCommitError(Errors failure) {
    return switch (failure) {
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_FETCH_SIZE ->
          Errors.INVALID_COMMIT_OFFSET_SIZE;
      default -> WriteErrors.toClient(failure);
    };
  }

  private static Errors validateCommit(
      CommitOffsets request, GroupProtocol protocol, boolean groupExists, Moment now) {
    if (!groupExists && request.data().generationIdOrMemberEpoch() >= 0) {
      return request.version() >= FIRST_VERSION_WITH_NOT_FOUND
          ? Errors.GROUP_ID_NOT_FOUND
          : Errors.ILLEGAL_GENERATION;
    }
    return protocol.validateCommit(request, now);
  }

  void fetch(long requestId, FetchOffsets request, GroupProtocol protocol, Effects out) {
    Errors error = protocol.validateFetch(request);
    out.reply(
        requestId,
        error == Errors.NONE
            ? OffsetResponses.fetched(request, offsets, image.get())
            : request.errorResponse(error));
  }

  void delete(
      long requestId,
      DeleteOffsets request,
      GroupProtocol protocol,
      boolean groupExists,
      Effects out) {
    if (!groupExists) {
      out.reply(requestId, request.errorResponse(Errors.GROUP_ID_NOT_FOUND));
      return;
    }
    Errors rejection = protocol.validateOffsetDeletion();
    if (rejection != Errors.NONE) {
      out.reply(requestId, request.errorResponse(rejection));
      return;
    }
    Set<TopicPartition> beingStored = appends.partitionsBeingStored();
    OffsetDeleteResponseData response = new OffsetDeleteResponseData();
    List<GroupRecord> records = new ArrayList<>();
    for (OffsetDeleteRequestTopic topic : request.data().topics()) {
      OffsetDeleteResponseTopic result = new OffsetDeleteResponseTopic().setName(topic.name());
      Errors error =
          protocol.isSubscribed(topic.name()) ? Errors.GROUP_SUBSCRIBED_TO_TOPIC : Errors.NONE;
      for (OffsetDeleteRequestPartition index : topic.partitions()) {
        TopicPartition partition = new TopicPartition(topic.name(), index.partitionIndex());
        if (error == Errors.NONE
            && (beingStored.contains(partition)
                || offsets.isPending(partition)
                || offsets.find(partition.topic(), partition.partition()) != null)) {
          records.add(new GroupRecord.OffsetTombstone(groupId, partition));
        }
        KeyedLists.add(
            result.partitions(),
            new OffsetDeleteResponsePartition()
                .setPartitionIndex(index.partitionIndex())
                .setErrorCode(error.code()));
      }
      KeyedLists.add(response.topics(), result);
    }
    if (records.isEmpty()) {
      out.reply(requestId, response);
    } else {
      appends.begin(
          records,
          (outcome, _, effects) ->
              effects.reply(
                  requestId,
                  outcome == Errors.NONE
                      ? response
                      : request.errorResponse(WriteErrors.toClient(outcome))),
          out);
    }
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

  /**
   * Returns tombstones for the offsets of deleted topics. A partition is skipped if the group has
   * already committed an offset for a new topic with the same name.
   */
  List<GroupRecord> tombstonesForTopics(Set<String> topics) {
    Set<TopicPartition> recreated = new HashSet<>();
    BiConsumer<TopicPartition, CommittedOffset> check =
        (partition, offset) -> {
          if (topics.contains(partition.topic()) && image.get().topic(offset.topicId()) != null) {
            recreated.add(partition);
          }
        };
    offsets.forEach(check);
    offsets.forEachPending(check);
    appends.forEachOffset(check);
    List<GroupRecord> records = new ArrayList<>();
    for (GroupRecord record : tombstonesForAll()) {
      if (record instanceof GroupRecord.OffsetTombstone forgotten
          && topics.contains(forgotten.partition().topic())
          && !recreated.contains(forgotten.partition())) {
        records.add(record);
      }
    }
    return records;
  }

  /**
   * Returns tombstones for the expired offsets of topics that are not subscribed (KIP-211), and for
   * those of topics that were deleted while the group had no coordinator.
   */
  List<GroupRecord> expired(GroupProtocol protocol, long nowMs) {
    List<GroupRecord> records = new ArrayList<>();
    Set<TopicPartition> beingStored = appends.partitionsBeingStored();
    offsets.forEach((partition, offset) -> {
      OptionalLong retainedSinceMs = protocol.retainedSinceMs(offset);
      boolean isExpired =
          retainedSinceMs.isPresent()
              && nowMs
                  >= offset
                      .expireTimestampMs()
                      .orElse(retainedSinceMs.getAsLong() + config.offsetsRetentionMs())
              && !protocol.isSubscribed(partition.topic())
              && (offset.expireTimestampMs().isPresent() || !keepsOffset.test(partition, offset));
      if ((isExpired || image.get().topics().isDeleted(offset.topicId()))
          && !beingStored.contains(partition)
          && !offsets.isPending(partition)) {
        records.add(new GroupRecord.OffsetTombstone(groupId, partition));
      }
    });
    return records;
  }
}
