package io.milena.group;

import io.milena.coordinator.Effects;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/** An append in flight, with the context that the group needs to continue when it completes. */
sealed interface PendingAppend {

  /** Returns the records being written. */
  List<GroupRecord> records();

  /** Returns the producer in whose transaction the records are written, or null. */
  default Effects.@Nullable Producer producer() {
    return null;
  }

  /** A response is waiting for offsets to be stored or deleted. */
  record Response(
      List<GroupRecord> records,
      Effects.@Nullable Producer producer,
      long requestId,
      Message ifWritten,
      java.util.function.Function<Errors, Message> ifFailed)
      implements PendingAppend {
    Response(
        List<GroupRecord> records,
        long requestId,
        Message ifWritten,
        java.util.function.Function<Errors, Message> ifFailed) {
      this(records, null, requestId, ifWritten, ifFailed);
    }
  }

  /** The leader's assignment for a generation. */
  record Assignment(List<GroupRecord> records, int generation, Map<String, byte[]> assignments)
      implements PendingAppend {}

  /**
   * A static member rejoined with a new member ID and retains its assignment.
   *
   * @param former the previous state of the member, which is restored if the write fails
   * @param formerLeader the ID of the previous leader
   */
  record StaticMemberReturned(
      List<GroupRecord> records,
      int generation,
      Member former,
      Member current,
      String formerLeader,
      GroupRequest.Join request,
      long requestId)
      implements PendingAppend {}

  /** The group and all its offsets are being deleted. */
  record Deletion(List<GroupRecord> records, long requestId, GroupRequest.Delete request)
      implements PendingAppend {}

  /** An append that no request is waiting for. */
  record Bookkeeping(List<GroupRecord> records) implements PendingAppend {}
}
