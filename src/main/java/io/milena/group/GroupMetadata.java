package io.milena.group;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a group's generation. It contains everything that a new coordinator needs to
 * take over the group.
 *
 * @param protocolType the protocol type, such as {@code consumer} or {@code connect}, or empty if
 *     the group has never had members
 * @param generation the generation ID, starting at 0
 * @param protocol the assignor that the members selected, or null if there are no members
 * @param leader the member ID of the group leader, or null if there is none
 * @param stateTimestampMs the wall-clock time of the last state change, or -1 if it is unknown
 * @param members the members in the order in which they joined
 */
public record GroupMetadata(
    String protocolType,
    int generation,
    @Nullable String protocol,
    @Nullable String leader,
    long stateTimestampMs,
    List<StoredMember> members) {

  public GroupMetadata {
    members = List.copyOf(members);
  }

  /**
   * A member of a stored generation.
   *
   * @param subscription the member's metadata for the selected protocol, which must not be modified
   * @param assignment the member's assignment from the group leader, which must not be modified
   */
  @SuppressWarnings("ArrayRecordComponent") // opaque client bytes, never compared
  public record StoredMember(
      String memberId,
      @Nullable String groupInstanceId,
      String clientId,
      String clientHost,
      int rebalanceTimeoutMs,
      int sessionTimeoutMs,
      byte[] subscription,
      byte[] assignment) {}
}
