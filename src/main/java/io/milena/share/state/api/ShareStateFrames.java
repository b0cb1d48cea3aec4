package io.milena.share.state.api;

import io.milena.broker.monitor.share.SkipCounts;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.LogHistory;
import io.milena.share.state.PackedRanges;
import io.milena.share.state.ShareStateRequest;
import io.milena.share.state.ShareStateResponse;
import io.milena.share.state.ShareStateSummary;
import io.milena.share.state.StateRange;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * The bodies of the inter-node API SHARE_STATE, in the encoding of {@link BytesWriter}. A request
 * is a list of items, each with a type, a share-partition and the fields of its {@link
 * ShareStateRequest}. The response has one {@link ShareStateResponse} for each item, in order.
 *
 * <p>Version 1 adds the type READ, the {@link LogHistory} in OPEN, and the {@link SkipCounts} in
 * writes and responses. Version 2 has {@link PackedRanges} in responses.
 */
final class ShareStateFrames {

  static final short VERSION_MIN = 0;
  static final short VERSION_PREVIOUS = 1;
  static final short VERSION_MAX = 2;

  private static final int REPLACE = 0;
  private static final int OPEN = 1;
  private static final int WRITE = 2;
  private static final int SUMMARIZE = 3;
  private static final int READ = 4;

  private ShareStateFrames() {}

  static byte[] encodeRequests(List<ShareStateRequest> requests, short version) {
    BytesWriter out = new BytesWriter();
    out.list(requests, request -> write(out, request, version));
    return out.toByteArray();
  }

  private static void write(BytesWriter out, ShareStateRequest request, short version) {
    out.string(request.partition().groupId());
    out.uuid(request.partition().topicId());
    out.number(request.partition().partition());
    switch (request) {
      case ShareStateRequest.Replace replace -> {
        out.u8(REPLACE);
        out.number(replace.stateEpoch());
        out.number(replace.startOffset());
        out.bool(replace.keepsExisting());
        out.number(replace.metadataIndex());
      }
      case ShareStateRequest.Open open -> {
        out.u8(OPEN);
        out.number(open.leaderEpoch());
        writeHistory(out, open.log(), version);
      }
      case ShareStateRequest.Write write -> {
        out.u8(WRITE);
        out.number(write.leaderEpoch());
        out.number(write.stateEpoch());
        out.number(write.writerEpoch());
        out.number(write.sequence());
        out.number(write.startOffset());
        writeRanges(out, write.ranges());
        writeSkipped(out, write.skipped(), version);
        out.bool(write.requiresSync());
      }
      case ShareStateRequest.Summarize _ -> out.u8(SUMMARIZE);
      case ShareStateRequest.Read _ -> out.u8(READ);
    }
  }

  static List<ShareStateRequest> decodeRequests(ByteBuffer body, short version) {
    BytesReader in = reader(body, "The SHARE_STATE request");
    return in.readFully(() -> in.list(() -> readRequest(in, version)));
  }

  private static ShareStateRequest readRequest(BytesReader in, short version) {
    SharePartitionKey key = new SharePartitionKey(in.string(), in.uuid(), in.int32());
    int type = in.u8();
    return switch (type) {
      case REPLACE ->
          new ShareStateRequest.Replace(key, in.int32(), in.number(), in.bool(), in.number());
      case OPEN -> new ShareStateRequest.Open(key, in.int32(), readHistory(in, version));
      case WRITE ->
          new ShareStateRequest.Write(
              key,
              in.int32(),
              in.int32(),
              in.int32(),
              in.number(),
              in.number(),
              readRanges(in),
              readSkipped(in, version),
              in.bool());
      case SUMMARIZE -> new ShareStateRequest.Summarize(key);
      case READ -> new ShareStateRequest.Read(key);
      default -> throw in.corrupt("has the unknown type " + type);
    };
  }

  static byte[] encodeResponses(List<ShareStateResponse> responses, short version) {
    BytesWriter out = new BytesWriter();
    out.list(
        responses,
        response -> {
          out.number(response.error().code());
          out.number(response.summary().stateEpoch());
          out.number(response.summary().leaderEpoch());
          out.number(response.summary().startOffset());
          out.number(response.summary().completeCount());
          writeSkipped(out, response.summary().skipped(), version);
          out.number(response.writerEpoch());
          if (version >= 2) {
            PackedRanges.of(response.ranges()).write(out);
          } else {
            writeRanges(out, response.ranges());
          }
        });
    return out.toByteArray();
  }

  static List<ShareStateResponse> decodeResponses(ByteBuffer body, short version) {
    BytesReader in = reader(body, "The SHARE_STATE response");
    return in.readFully(() ->
        in.list(() ->
            new ShareStateResponse(
                Errors.forCode((short) in.int32()),
                new ShareStateSummary(
                    in.int32(), in.int32(), in.number(), in.number(), readSkipped(in, version)),
                in.int32(),
                version >= 2 ? PackedRanges.read(in) : readRanges(in))));
  }

  private static void writeHistory(BytesWriter out, LogHistory log, short version) {
    if (version >= 1) {
      out.list(
          log.epochs(),
          epoch -> {
            out.number(epoch.leaderEpoch());
            out.number(epoch.offset());
          });
      out.number(log.highWatermark());
    }
  }

  private static LogHistory readHistory(BytesReader in, short version) {
    return version >= 1
        ? new LogHistory(
            in.list(() -> new LogHistory.EpochStart(in.int32(), in.number())), in.number())
        : LogHistory.UNKNOWN;
  }

  private static void writeSkipped(BytesWriter out, SkipCounts skipped, short version) {
    if (version >= 1) {
      out.number(skipped.deadLettered());
      out.number(skipped.filtered());
      out.number(skipped.lost());
    }
  }

  private static SkipCounts readSkipped(BytesReader in, short version) {
    return version >= 1 ? new SkipCounts(in.number(), in.number(), in.number()) : SkipCounts.NONE;
  }

  private static void writeRanges(BytesWriter out, List<StateRange> ranges) {
    out.list(
        ranges,
        range -> {
          out.number(range.firstOffset());
          out.number(range.lastOffset());
          out.u8(range.state().id());
          out.number(range.deliveryCount());
          out.number(range.dueAtMs());
        });
  }

  private static List<StateRange> readRanges(BytesReader in) {
    return in.list(() ->
        new StateRange(
            in.number(), in.number(), DeliveryState.forId(in.u8()), in.int32(), in.number()));
  }

  private static BytesReader reader(ByteBuffer body, String what) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return new BytesReader(bytes, what);
  }
}
