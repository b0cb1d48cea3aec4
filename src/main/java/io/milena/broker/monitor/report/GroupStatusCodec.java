package io.milena.broker.monitor.report;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.group.GroupType;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * The layout of a group in the NODE_REPORT response, which cannot be derived from the record. A
 * committed offset is reduced to its offset and commit time. A group that is not classic has its
 * type before its state ("CONSUMER:STABLE"), followed by epochs and pending revocations.
 */
final class GroupStatusCodec {

  private GroupStatusCodec() {}

  static void write(BytesWriter out, GroupStatus group) {
    out.string(group.groupId());
    out.string(group.protocolType());
    boolean isClassic = group.type() == GroupType.CLASSIC;
    out.string((isClassic ? "" : group.type().name() + ":") + group.state().name());
    if (!isClassic) {
      numbers(out, group.epoch(), group.assignmentEpoch());
    }
    out.number(group.sinceMs());
    out.list(
        group.members(),
        member -> {
          out.string(member.memberId());
          out.string(member.clientId());
          out.string(member.clientHost());
          out.bool(member.isAwaited());
          out.bytes(member.assignment());
          if (!isClassic) {
            out.number(member.epoch());
            out.list(
                member.pendingRevocation(),
                partition -> {
                  out.string(partition.topic());
                  out.number(partition.partition());
                });
          }
        });
    out.list(
        group.rebalances(),
        cause -> {
          out.number(cause.atMs());
          out.string(cause.what());
        });
    out.list(
        group.offsets().entrySet(),
        topic -> {
          out.string(topic.getKey());
          out.list(
              topic.getValue().entrySet(),
              each ->
                  numbers(
                      out,
                      each.getKey(),
                      each.getValue().offset(),
                      each.getValue().commitTimestampMs()));
        });
    out.list(group.shareTopics(), out::uuid);
  }

  private static void numbers(BytesWriter out, long... numbers) {
    for (long number : numbers) {
      out.number(number);
    }
  }

  static GroupStatus read(BytesReader in) {
    String groupId = in.string();
    String protocolType = in.string();
    String state = in.string();
    int colon = state.indexOf(':');
    boolean isClassic = colon < 0;
    return new GroupStatus(
        groupId,
        isClassic ? GroupType.CLASSIC : GroupType.valueOf(state.substring(0, colon)),
        isClassic ? -1 : in.int32(),
        isClassic ? -1 : in.int32(),
        protocolType,
        GroupState.valueOf(state.substring(colon + 1)),
        in.number(),
        in.list(() -> member(in, isClassic)),
        in.list(() -> new GroupStatus.Cause(in.number(), in.string())),
        offsets(in),
        Set.copyOf(in.list(in::uuid)));
  }

  private static MemberStatus member(BytesReader in, boolean isClassic) {
    return new MemberStatus(
        in.string(),
        in.string(),
        in.string(),
        in.bool(),
        in.bytes(),
        isClassic ? -1 : in.int32(),
        isClassic ? List.of() : in.list(() -> new TopicPartition(in.string(), in.int32())));
  }

  private static Map<String, Map<Integer, CommittedOffset>> offsets(BytesReader in) {
    Map<String, Map<Integer, CommittedOffset>> offsets = new TreeMap<>();
    for (int topics = in.count(); topics > 0; topics--) {
      Map<Integer, CommittedOffset> ofTopic = new TreeMap<>();
      offsets.put(in.string(), ofTopic);
      for (int partitions = in.count(); partitions > 0; partitions--) {
        ofTopic.put(
            in.int32(),
            new CommittedOffset(
                in.number(), -1, "", in.number(), OptionalLong.empty(), Uuid.ZERO_UUID));
      }
    }
    return offsets;
  }
}
