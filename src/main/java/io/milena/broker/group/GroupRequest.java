package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.coordinator.Effects;
import java.util.function.Consumer;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * A client's request for one group, expressed in Kafka's message classes.
 *
 * @param <R> the type of the response, or of the part of the response that concerns this group
 */
public sealed interface GroupRequest<R extends Message> extends CoordinatorRequest<R>
    permits ProtocolRequest,
        GroupRequest.CommitOffsets,
        GroupRequest.FetchOffsets,
        GroupRequest.DeleteOffsets,
        GroupRequest.Delete {

  /** Returns the ID of the target group. */
  String groupId();

  @Override
  default String key() {
    return groupId();
  }

  /** Returns the response of a group that is being deleted or whose coordinator has stopped. */
  default R deadGroupResponse() {
    return errorResponse(
        this instanceof FetchOffsets || this instanceof DeleteOffsets || this instanceof Delete
            ? Errors.GROUP_ID_NOT_FOUND
            : Errors.COORDINATOR_NOT_AVAILABLE);
  }

  /**
   * An OffsetCommit or TxnOffsetCommit request.
   *
   * @param data the request, with the name and, if known, the ID of each topic populated
   * @param version the request version
   * @param producer the transactional producer for TxnOffsetCommit, and otherwise null
   * @param onReset receives a description of the offsets that the request has reset, if any
   */
  record CommitOffsets(
      OffsetCommitRequestData data,
      short version,
      Effects.@Nullable Producer producer,
      Consumer<String> onReset)
      implements GroupRequest<OffsetCommitResponseData> {

    public CommitOffsets(OffsetCommitRequestData data, short version) {
      this(data, version, null);
    }

    public CommitOffsets(
        OffsetCommitRequestData data, short version, Effects.@Nullable Producer producer) {
      this(data, version, producer, _ -> {});
    }

    @Override
    public String groupId() {
      return data.groupId();
    }

    int partitionCount() {
      int count = 0;
      for (OffsetCommitRequestData.OffsetCommitRequestTopic topic : data.topics()) {
        count += topic.partitions().size();
      }
      return count;
    }

    public boolean isTransactional() {
      return producer != null;
    }

    /** Returns true if the request has no epoch, member ID or instance ID. */
    public boolean isAnonymous() {
      return data.generationIdOrMemberEpoch() < 0
          && data.memberId().isEmpty()
          && data.groupInstanceId() == null;
    }

    @Override
    public boolean isRejectedWhenBusy() {
      return true;
    }

    @Override
    public OffsetCommitResponseData errorResponse(Errors error) {
      return OffsetResponses.commitError(data, error);
    }
  }

  /**
   * An OffsetFetch request for one group.
   *
   * @param data the group's part of the request, with topics identified by name. Null topics select
   *     all offsets.
   * @param requireStable whether to withhold an offset that an open transaction may change
   */
  record FetchOffsets(OffsetFetchRequestGroup data, boolean requireStable)
      implements GroupRequest<OffsetFetchResponseGroup> {
    @Override
    public String groupId() {
      return data.groupId();
    }

    @Override
    public OffsetFetchResponseGroup errorResponse(Errors error) {
      return new OffsetFetchResponseGroup().setGroupId(groupId()).setErrorCode(error.code());
    }
  }

  /** An OffsetDelete request, which deletes the committed offsets of individual partitions. */
  record DeleteOffsets(OffsetDeleteRequestData data)
      implements GroupRequest<OffsetDeleteResponseData> {
    @Override
    public String groupId() {
      return data.groupId();
    }

    @Override
    public OffsetDeleteResponseData errorResponse(Errors error) {
      return new OffsetDeleteResponseData().setErrorCode(error.code());
    }
  }

  /** A DeleteGroups request for one group. It deletes an empty group and its offsets. */
  record Delete(String groupId) implements GroupRequest<DeletableGroupResult> {
    @Override
    public DeletableGroupResult errorResponse(Errors error) {
      return new DeletableGroupResult().setGroupId(groupId).setErrorCode(error.code());
    }
  }
}
