package io.milena.share.relay;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.SharePartitionKey;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;

/**
 * The bodies of the inter-node API SHARE_RELAY, in the encoding of {@link BytesWriter}. A request
 * has a type, followed by the fields of its {@link RelayRequest}. Version 1 adds the states of
 * transactions to the response to a take.
 */
final class RelayFrames {

  static final short VERSION_MIN = 0;
  static final short VERSION_MAX = 1;

  private static final int TAKE = 0;
  private static final int ACKNOWLEDGE = 1;
  private static final int GIVE_BACK = 2;
  private static final int WAKE = 3;

  /** The types of acknowledgements, by their number in a frame. */
  private static final List<Acknowledgement.Type> TYPES =
      List.of(
          Acknowledgement.Type.ACCEPT,
          Acknowledgement.Type.RELEASE,
          Acknowledgement.Type.REJECT,
          Acknowledgement.Type.RENEW);

  private RelayFrames() {}

  static byte[] encode(RelayRequest request) {
    BytesWriter out = new BytesWriter();
    switch (request) {
      case RelayRequest.Take take -> {
        out.u8(TAKE);
        write(out, take.groupTopic());
        out.ints(take.partitions());
        out.string(take.holder());
        write(out, take.limits());
        out.number(take.senderId());
        out.string(take.user());
        out.bytes(take.address().getAddress());
      }
      case RelayRequest.Acknowledge(List<RelayRequest.Decision> decisions) -> {
        out.u8(ACKNOWLEDGE);
        out.list(decisions, decision -> write(out, decision));
      }
      case RelayRequest.GiveBack giveBack -> {
        out.u8(GIVE_BACK);
        write(out, giveBack.groupTopic());
        out.ints(giveBack.partitions());
        out.string(giveBack.holder());
      }
      case RelayRequest.Wake(SharePartitionKey partition) -> {
        out.u8(WAKE);
        write(out, partition);
      }
    }
    return out.toByteArray();
  }

  static RelayRequest decodeRequest(byte[] body) {
    BytesReader in = new BytesReader(body, "The JOBS request");
    return in.readFully(() -> {
      int type = in.u8();
      return switch (type) {
        case TAKE ->
            new RelayRequest.Take(
                groupTopic(in),
                in.ints(),
                in.string(),
                limits(in),
                in.int32(),
                in.string(),
                address(in));
        case ACKNOWLEDGE -> new RelayRequest.Acknowledge(in.list(() -> decision(in)));
        case GIVE_BACK -> new RelayRequest.GiveBack(groupTopic(in), in.ints(), in.string());
        case WAKE -> new RelayRequest.Wake(partition(in));
        default -> throw in.corrupt("has the unknown type " + type);
      };
    });
  }

  static byte[] encode(TakeResult result, short version) {
    BytesWriter out = new BytesWriter();
    out.list(
        result.partitions(),
        locked -> {
          out.number(locked.partition());
          out.list(locked.ranges(), range -> write(out, range));
          out.bytes(Utils.toArray(locked.records().buffer()));
          if (version >= 1) {
            out.list(
                List.copyOf(locked.transactions().entrySet()),
                each -> {
                  out.number(each.getKey());
                  out.string(each.getValue());
                });
          }
        });
    write(out, result.remaining());
    out.number(result.lockDurationMs());
    write(out, result.error());
    return out.toByteArray();
  }

  static TakeResult decodeTakeResult(byte[] body, short version) {
    BytesReader in = new BytesReader(body, "The JOBS response");
    return in.readFully(() ->
        new TakeResult(in.list(() -> locked(in, version)), limits(in), in.int32(), error(in)));
  }

  static byte[] encode(List<ApiError> errors) {
    BytesWriter out = new BytesWriter();
    out.list(errors, error -> write(out, error));
    return out.toByteArray();
  }

  static List<ApiError> decodeErrors(byte[] body) {
    BytesReader in = new BytesReader(body, "The JOBS response");
    return in.readFully(() -> in.list(() -> error(in)));
  }

  private static void write(BytesWriter out, GroupTopic groupTopic) {
    out.string(groupTopic.groupId());
    out.uuid(groupTopic.topicId());
  }

  private static GroupTopic groupTopic(BytesReader in) {
    return new GroupTopic(in.string(), in.uuid());
  }

  private static void write(BytesWriter out, SharePartitionKey partition) {
    write(out, GroupTopic.of(partition));
    out.number(partition.partition());
  }

  private static SharePartitionKey partition(BytesReader in) {
    return groupTopic(in).partition(in.int32());
  }

  private static void write(BytesWriter out, AcquireLimits limits) {
    out.number(limits.maxRecords());
    out.number(limits.maxBytes());
    out.bool(limits.isStrict());
    out.bool(limits.isFirst());
  }

  private static AcquireLimits limits(BytesReader in) {
    return new AcquireLimits(in.int32(), in.int32(), in.bool(), in.bool());
  }

  private static void write(BytesWriter out, RelayRequest.Decision decision) {
    Acknowledgement acknowledgement = decision.acknowledgement();
    write(out, decision.partition());
    out.string(decision.holder());
    out.number(acknowledgement.firstOffset());
    out.number(acknowledgement.lastOffset());
    out.u8(TYPES.indexOf(acknowledgement.type()));
    out.number(acknowledgement.delayMs());
    out.string(acknowledgement.reason());
  }

  private static RelayRequest.Decision decision(BytesReader in) {
    return new RelayRequest.Decision(
        partition(in),
        in.string(),
        new Acknowledgement(in.number(), in.number(), type(in), in.number(), in.string()));
  }

  private static Acknowledgement.Type type(BytesReader in) {
    int type = in.u8();
    if (type >= TYPES.size()) {
      throw in.corrupt("has the unknown acknowledgement type " + type);
    }
    return TYPES.get(type);
  }

  private static void write(BytesWriter out, AcquiredRange range) {
    out.number(range.firstOffset());
    out.number(range.lastOffset());
    out.number(range.deliveryCount());
  }

  private static TakeResult.Locked locked(BytesReader in, short version) {
    return new TakeResult.Locked(
        in.int32(),
        in.list(() -> new AcquiredRange(in.number(), in.number(), in.int32())),
        MemoryRecords.readableRecords(ByteBuffer.wrap(in.bytes())),
        version >= 1
            ? in.list(() -> Map.entry(in.number(), in.string())).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue))
            : Map.of());
  }

  private static void write(BytesWriter out, ApiError error) {
    out.number(error.error().code());
    out.optional(Optional.ofNullable(error.message()));
  }

  private static ApiError error(BytesReader in) {
    return new ApiError(Errors.forCode((short) in.int32()), in.optional().orElse(null));
  }

  private static InetAddress address(BytesReader in) {
    try {
      return InetAddress.getByAddress(in.bytes());
    } catch (UnknownHostException _) {
      throw in.corrupt("has an address of an invalid length");
    }
  }
}
