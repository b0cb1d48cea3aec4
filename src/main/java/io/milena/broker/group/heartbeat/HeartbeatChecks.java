package io.milena.broker.group.heartbeat;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Checks the fields of a heartbeat that do not depend on the state of the group. */
public final class HeartbeatChecks {

  private HeartbeatChecks() {}

  /** Rejects the heartbeat with INVALID_REQUEST if the fields that describe its member are bad. */
  public static void checkMemberFields(
      String groupId,
      String memberId,
      int memberEpoch,
      @Nullable String instanceId,
      @Nullable String rackId,
      int rebalanceTimeoutMs) {
    require(!memberId.isBlank(), "MemberId can't be empty.");
    require(!groupId.isBlank(), "GroupId can't be empty.");
    require(instanceId == null || !instanceId.isBlank(), "InstanceId can't be empty.");
    require(rackId == null || !rackId.isBlank(), "RackId can't be empty.");
    require(memberEpoch >= CurrentAssignment.AWAY_EPOCH, "MemberEpoch is invalid.");
    require(
        memberEpoch != CurrentAssignment.AWAY_EPOCH || instanceId != null,
        "InstanceId can't be null.");
    require(
        memberEpoch != 0 || rebalanceTimeoutMs >= 0,
        "RebalanceTimeoutMs must be provided in first request.");
  }

  /** Rejects the heartbeat with INVALID_REQUEST unless the condition holds. */
  public static void require(boolean condition, String message) {
    if (!condition) {
      throw Errors.INVALID_REQUEST.exception(message);
    }
  }
}
