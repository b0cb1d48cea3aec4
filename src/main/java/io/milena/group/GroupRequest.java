package io.milena.group;

import io.milena.coordinator.CoordinatorRequest;
import io.milena.coordinator.Effects;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * A client's request for one group, expressed in Kafka's message classes.
 *
 * @param <R> the type of the response, or of the part of the response that concerns this group
 */
public sealed interface GroupRequest<R extends Message> extends CoordinatorRequest<R> {

  /** Returns the ID of the target group. */
  String groupId();

  @Override
  default String key() {
    return groupId();
  }

  /**
   * A JoinGroup request.
   *
   * @param version the request version. From version 4, a new member first receives its ID with
   *     MEMBER_ID_REQUIRED and must then rejoin (KIP-394). From version 9, the leader can be
   *     instructed to skip the assignment (KIP-814).
   * @param clientHost the client's address, in the form {@code /127.0.0.1}
   * @param memberIdIfNew the globally unique ID to assign if the member does not have one yet
   */
  record Join(
      JoinGroupRequestData data,
      short version,
      String clientId,
      String clientHost,
      String memberIdIfNew)
      implements GroupRequest<JoinGroupResponseData> {
    private static final short FIRST_VERSION_WITH_REQUIRED_ID = 4;
    private static final short FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT = 9;

    @Override
    public String groupId() {
      return data.groupId();
    }

    @Override
    public JoinGroupResponseData errorResponse(Errors error) {
      return errorResponse(error, data.memberId());
    }

    JoinGroupResponseData errorResponse(Errors error, String memberId) {
      return new JoinGroupResponseData()
          .setErrorCode(error.code())
          .setMemberId(memberId)
          .setGenerationId(-1)
          .setProtocolName(null)
          .setLeader("");
    }

    boolean requiresKnownMemberId() {
      return version >= FIRST_VERSION_WITH_REQUIRED_ID && data.groupInstanceId() == null;
    }

    boolean supportsSkippingAssignment() {
      return version >= FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT;
    }

    /** Returns the rebalance timeout. Version 0 uses the session timeout for this purpose too. */
    int rebalanceTimeoutMs() {
      return version == 0 || data.rebalanceTimeoutMs() < 0
          ? data.sessionTimeoutMs()
          : data.rebalanceTimeoutMs();
    }
  }

  /**
   * A SyncGroup request, with which a member fetches its assignment. The leader's request contains
   * the assignments of all members.
   */
  record Sync(SyncGroupRequestData data) implements GroupRequest<SyncGroupResponseData> {
    @Override
    public String groupId() {
      return data.groupId();
    }

    @Override
    public SyncGroupResponseData errorResponse(Errors error) {
      // If the coordinator is loading, this request's rebalance is lost and must be restarted.
      Errors reportedError =
          error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.REBALANCE_IN_PROGRESS : error;
      return new SyncGroupResponseData().setErrorCode(reportedError.code());
    }
  }

  /** A Heartbeat request, which keeps a member's session alive. */
  record Heartbeat(HeartbeatRequestData data) implements GroupRequest<HeartbeatResponseData> {
    @Override
    public String groupId() {
      return data.groupId();
    }

    @Override
    public HeartbeatResponseData errorResponse(Errors error) {
      // Clients do not expect COORDINATOR_LOAD_IN_PROGRESS here and would treat it as fatal.
      Errors reportedError = error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : error;
      return new HeartbeatResponseData().setErrorCode(reportedError.code());
    }
  }

  /**
   * A LeaveGroup request, sent by a member that leaves or by an administrator who removes members.
   *
   * @param data the request, with the member list populated regardless of the version
   */
  record Leave(LeaveGroupRequestData data) implements GroupRequest<LeaveGroupResponseData> {
    @Override
    public String groupId() {
      return data.groupId();
    }

    @Override
    public LeaveGroupResponseData errorResponse(Errors error) {
      return new LeaveGroupResponseData().setErrorCode(error.code());
    }
  }

  /**
   * An OffsetCommit or TxnOffsetCommit request.
   *
   * @param data the request, with the name and, if known, the ID of each topic populated
   * @param version the request version
   * @param producer the transactional producer for TxnOffsetCommit, and otherwise null
   */
  record CommitOffsets(
      OffsetCommitRequestData data, short version, Effects.@Nullable Producer producer)
      implements GroupRequest<OffsetCommitResponseData> {

    public CommitOffsets(OffsetCommitRequestData data, short version) {
      this(data, version, null);
    }

    @Override
    public String groupId() {
      return data.groupId();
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

  /**
   * A DescribeGroups request for one group.
   *
   * @param version the request version. From version 6, an unknown group is an error.
   */
  record Describe(String groupId, short version) implements GroupRequest<DescribedGroup> {
    private static final short FIRST_VERSION_WITH_NOT_FOUND = 6;

    @Override
    public DescribedGroup errorResponse(Errors error) {
      return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
    }

    DescribedGroup notFound() {
      DescribedGroup dead = new DescribedGroup().setGroupId(groupId);
      dead.setGroupState(GroupState.DEAD.protocolName());
      if (version >= FIRST_VERSION_WITH_NOT_FOUND) {
        dead.setErrorCode(Errors.GROUP_ID_NOT_FOUND.code())
            .setErrorMessage("Group " + groupId + " not found.");
      }
      return dead;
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
