package io.milena.monitor;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.NodeReport.Disk;
import io.milena.broker.monitor.NodeReport.Machine;
import io.milena.broker.monitor.NodeReport.Partition;
import io.milena.broker.monitor.Sample;
import io.milena.broker.monitor.Traffic;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Encodes a {@link NodeReport} as the NODE_REPORT response. The components of each record are
 * written in order with {@link BytesWriter}. A committed offset is reduced to its offset and commit
 * time.
 *
 * <p>A group that is not classic has its type before its state ("CONSUMER:STABLE"), followed by
 * epochs and pending revocations. Older nodes can therefore read reports until such groups exist.
 * Version 1 adds the topics of share groups.
 */
public final class NodeReportCodec {

  public static final short VERSION_MIN = 0;
  public static final short VERSION_MAX = 1;

  private NodeReportCodec() {}

  public static byte[] encode(NodeReport report, short version) {
    BytesWriter out = new BytesWriter();
    Machine machine = report.machine();
    numbers(
        out,
        machine.startedMs(),
        machine.cores(),
        machine.heapBytes(),
        machine.heapMaxBytes(),
        machine.connections());
    out.bool(machine.isWithoutSpace());
    write(out, report.now());
    out.list(report.history(), sample -> write(out, sample));
    out.list(
        report.disks(),
        disk -> {
          out.string(disk.path());
          out.bool(disk.hasFailed());
          numbers(out, disk.totalBytes(), disk.usableBytes());
        });
    out.list(
        report.partitions(),
        led -> {
          out.string(led.topic());
          numbers(
              out,
              led.partition(),
              led.logStartOffset(),
              led.lastStableOffset(),
              led.highWatermark(),
              led.logEndOffset(),
              led.sizeBytes());
        });
    out.list(report.uses(), use -> write(out, use));
    out.list(report.groups(), group -> write(out, group, version));
    out.bool(report.isLoadingGroups());
    return out.toByteArray();
  }

  private static void write(BytesWriter out, Sample sample) {
    numbers(
        out,
        sample.atMs(),
        sample.cpuMs(),
        sample.recordsIn(),
        sample.bytesIn(),
        sample.bytesOut(),
        sample.logBytes());
  }

  private static void write(BytesWriter out, Traffic.Use use) {
    out.string(use.user().topic());
    out.bool(use.user().writes());
    out.string(use.user().clientId());
    out.string(use.user().principal());
    out.bytes(use.user().host().getAddress());
    numbers(out, use.bytes(), use.lastMs());
  }

  private static void write(BytesWriter out, GroupStatus group, short version) {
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
    if (version >= 1) {
      out.list(group.shareTopics(), out::uuid);
    }
  }

  private static void numbers(BytesWriter out, long... numbers) {
    for (long number : numbers) {
      out.number(number);
    }
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws io.milena.common.UnreadableBytesException if the bytes are malformed
   */
  public static NodeReport decode(byte[] bytes, short version) {
    BytesReader in = new BytesReader(bytes, "node report");
    return in.readFully(() ->
        new NodeReport(
            new Machine(in.number(), in.int32(), in.number(), in.number(), in.number(), in.bool()),
            sample(in),
            in.list(() -> sample(in)),
            in.list(() -> new Disk(in.string(), in.bool(), in.number(), in.number())),
            in.list(() -> partition(in)),
            in.list(() -> new Traffic.Use(user(in), in.number(), in.number())),
            in.list(() -> group(in, version)),
            in.bool()));
  }

  private static Sample sample(BytesReader in) {
    return new Sample(in.number(), in.number(), in.number(), in.number(), in.number(), in.number());
  }

  private static Partition partition(BytesReader in) {
    return new Partition(
        in.string(), in.int32(), in.number(), in.number(), in.number(), in.number(), in.number());
  }

  private static Traffic.User user(BytesReader in) {
    try {
      return new Traffic.User(
          in.string(), in.bool(), in.string(), in.string(), InetAddress.getByAddress(in.bytes()));
    } catch (UnknownHostException _) {
      throw in.corrupt("has an IP address that is neither 4 nor 16 bytes long");
    }
  }

  private static GroupStatus group(BytesReader in, short version) {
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
        version >= 1 ? Set.copyOf(in.list(in::uuid)) : Set.of());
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
