package io.milena.broker.group.classic;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a group's generation. It contains everything that a new coordinator needs to
 * take over the group.
 *
 * @param protocolType the protocol type, such as {@code consumer} or {@code connect}, or empty if
 *     the group has never had members
 * @param generation the generation ID, starting at 0
 * @param protocol the assignor that the members selected, or null if there are no members
 * @param leader the member ID of the group leader, or null if there is none. A generation that has
 *     members but no leader was converted from a consumer group, and must be rebalanced.
 * @param stateTimestampMs the wall-clock time of the last state change, or -1 if it is unknown
 * @param members the members in the order in which they joined
 */
public record GroupMetadata(
    String protocolType,
    int generation,
    @Nullable String protocol,
    @Nullable String leader,
    long stateTimestampMs,
    List<StoredMember> members)
    implements RecordValue {

  /** Kafka's GroupMetadata record. Version 4 is flexible. */
  public static final RecordType TYPE =
      new RecordType(2, GroupType.CLASSIC, false, 4, GroupMetadata::read);

  /** Kafka 4.4 reads version 4 but still writes version 3. */
  private static final int VERSION_WRITTEN = 3;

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

  @Override
  public int version() {
    return VERSION_WRITTEN;
  }

  @Override
  public void write(RecordWriter out) {
    out.string(protocolType)
        .int32(generation)
        .nullableString(protocol)
        .nullableString(leader)
        .int64(stateTimestampMs)
        .int32(members.size());
    for (StoredMember member : members) {
      out.string(member.memberId())
          .nullableString(member.groupInstanceId())
          .string(member.clientId())
          .string(member.clientHost())
          .int32(member.rebalanceTimeoutMs())
          .int32(member.sessionTimeoutMs())
          .bytes(member.subscription())
          .bytes(member.assignment());
    }
  }

  private static GroupMetadata read(RecordReader in, short version) {
    boolean flexible = version >= 4;
    Supplier<StoredMember> member = () -> readMember(in, version);
    return new GroupMetadata(
        flexible ? in.compactString() : in.string(),
        in.int32(),
        flexible ? in.compactNullableString() : in.nullableString(),
        flexible ? in.compactNullableString() : in.nullableString(),
        version >= 2 ? in.int64() : -1,
        flexible ? in.compactArray(member) : in.array(member));
  }

  private static StoredMember readMember(RecordReader in, short version) {
    boolean flexible = version >= 4;
    String memberId = flexible ? in.compactString() : in.string();
    String instanceId =
        version < 3 ? null : flexible ? in.compactNullableString() : in.nullableString();
    String clientId = flexible ? in.compactString() : in.string();
    String clientHost = flexible ? in.compactString() : in.string();
    int rebalanceTimeoutMs = version >= 1 ? in.int32() : -1;
    int sessionTimeoutMs = in.int32();
    byte[] subscription = flexible ? in.compactBytes() : in.bytes();
    byte[] assignment = flexible ? in.compactBytes() : in.bytes();
    if (flexible) {
      in.taggedFields();
    }
    return new StoredMember(
        memberId,
        instanceId,
        clientId,
        clientHost,
        rebalanceTimeoutMs < 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
        sessionTimeoutMs,
        subscription,
        assignment);
  }
}
