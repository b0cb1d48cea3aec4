package io.milena.metadata.raft;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Serializes Raft messages and durable Raft state. The fields of a record are written in
 * declaration order with {@link BytesWriter}. If a type has several variants, a byte that
 * identifies the variant comes first.
 */
public final class RaftCodec {

  private static final int EPOCH_START = 1;
  private static final int COMMAND = 2;
  private static final int MEMBERSHIP_CHANGED = 3;

  private static final int PRE_VOTE_REQUEST = 1;
  private static final int PRE_VOTE_RESPONSE = 2;
  private static final int VOTE_REQUEST = 3;
  private static final int VOTE_RESPONSE = 4;
  private static final int APPEND_REQUEST = 5;
  private static final int APPEND_RESPONSE = 6;
  private static final int APPEND_REJECTED = 7;
  private static final int HEARTBEAT = 8;
  private static final int HEARTBEAT_RESPONSE = 9;
  private static final int SNAPSHOT_CHUNK = 10;
  private static final int SNAPSHOT_RESPONSE = 11;
  private static final int TIMEOUT_NOW = 12;
  private static final int READ_INDEX_REQUEST = 13;
  private static final int READ_INDEX_RESPONSE = 14;
  private static final int POLL = 15;
  private static final int POLL_RESPONSE = 16;

  private RaftCodec() {}

  public static void write(BytesWriter out, Persist persist) {
    out.number(persist.sequence());
    out.bool(persist.hardState().isPresent());
    persist.hardState().ifPresent(hardState -> write(out, hardState));
    out.bool(persist.truncateFrom().isPresent());
    persist.truncateFrom().ifPresent(out::number);
    out.bool(persist.snapshot().isPresent());
    persist.snapshot().ifPresent(snapshot -> write(out, snapshot));
    write(out, persist.entries());
  }

  public static Persist readPersist(BytesReader in) {
    return new Persist(
        in.number(),
        in.bool() ? Optional.of(readHardState(in)) : Optional.empty(),
        in.bool() ? OptionalLong.of(in.number()) : OptionalLong.empty(),
        in.bool() ? Optional.of(readSnapshot(in)) : Optional.empty(),
        readEntries(in));
  }

  public static void write(BytesWriter out, HardState hardState) {

    out.number(hardState.epoch());
    out.number(hardState.votedFor());
    out.number(hardState.historyId());
  }

  public static HardState readHardState(BytesReader in) {
    return new HardState(in.int32(), in.int32(), in.number());
  }

  /** Writes a message with its sender. */
  public static void write(BytesWriter out, Input.Receive received) {
    out.number(received.from());
    out.number(received.historyId());
    write(out, received.message());
  }

  public static Input.Receive readReceive(BytesReader in) {
    return new Input.Receive(in.int32(), in.number(), readMessage(in));
  }

  public static void write(BytesWriter out, Marker marker) {
    write(out, marker.hardState());
    write(out, marker.committed());
    out.bool(marker.isSoleVoter());
    out.bool(marker.hasPeers());
    out.bool(marker.isRecovering());
    out.number(marker.run());
    out.list(
        marker.seenRuns().entrySet(),
        seen -> {
          out.number(seen.getKey());
          out.number(seen.getValue());
        });
  }

  public static Marker readMarker(BytesReader in) {
    return new Marker(
        readHardState(in),
        readPosition(in),
        in.bool(),
        in.bool(),
        in.bool(),
        in.number(),
        in.list(() -> Map.entry(in.int32(), in.number())).stream()
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
  }

  /** Writes a report without its epoch, which is in the header of the message. */
  private static void write(BytesWriter out, MemberReport report) {
    write(out, report.last());
    write(out, report.committed());
    out.bool(report.isLeader());
    out.bool(report.mayCampaign());
    out.bool(report.isRecovering());
    write(out, report.electorate());
    out.number(report.run());
    out.number(report.seenRun());
  }

  private static MemberReport readReport(BytesReader in, int epoch) {
    return new MemberReport(
        epoch,
        readPosition(in),
        readPosition(in),
        in.bool(),
        in.bool(),
        in.bool(),
        readMembership(in),
        in.number(),
        in.number());
  }

  public static void write(BytesWriter out, Snapshot snapshot) {
    write(out, snapshot.position());
    write(out, snapshot.membership());
    out.bytes(snapshot.data());
  }

  public static Snapshot readSnapshot(BytesReader in) {
    return new Snapshot(readPosition(in), readMembership(in), in.bytes());
  }

  public static void write(BytesWriter out, List<Entry> entries) {
    out.number(entries.size());
    for (Entry entry : entries) {
      out.number(entry.index());
      out.number(entry.epoch());
      write(out, entry.payload());
    }
  }

  public static List<Entry> readEntries(BytesReader in) {
    return in.list(() -> new Entry(in.number(), in.int32(), readPayload(in)));
  }

  private static void write(BytesWriter out, EntryPayload payload) {
    switch (payload) {
      case EntryPayload.EpochStart() -> out.u8(EPOCH_START);
      case EntryPayload.Command(byte[] data) -> {
        out.u8(COMMAND);
        out.bytes(data);
      }
      case EntryPayload.MembershipChanged(Membership membership) -> {
        out.u8(MEMBERSHIP_CHANGED);
        write(out, membership);
      }
    }
  }

  private static EntryPayload readPayload(BytesReader in) {
    int kind = in.u8();
    return switch (kind) {
      case EPOCH_START -> new EntryPayload.EpochStart();
      case COMMAND -> new EntryPayload.Command(in.bytes());
      case MEMBERSHIP_CHANGED -> new EntryPayload.MembershipChanged(readMembership(in));
      default -> throw in.corrupt("has an entry of unknown type " + kind);
    };
  }

  private static void write(BytesWriter out, LogPosition position) {
    out.number(position.index());
    out.number(position.epoch());
  }

  private static LogPosition readPosition(BytesReader in) {
    return new LogPosition(in.number(), in.int32());
  }

  private static void write(BytesWriter out, Membership membership) {
    out.ints(membership.voters());
    out.ints(membership.learners());
  }

  private static Membership readMembership(BytesReader in) {
    return new Membership(Set.copyOf(in.ints()), Set.copyOf(in.ints()));
  }

  public static void write(BytesWriter out, Message message) {
    switch (message) {
      case Message.PreVoteRequest(int epoch, LogPosition last) -> {
        begin(out, PRE_VOTE_REQUEST, epoch);
        write(out, last);
      }
      case Message.PreVoteResponse(int epoch, int campaignEpoch, boolean granted) -> {
        begin(out, PRE_VOTE_RESPONSE, epoch);
        out.number(campaignEpoch);
        out.bool(granted);
      }
      case Message.VoteRequest(int epoch, LogPosition last, boolean leadershipTransfer) -> {
        begin(out, VOTE_REQUEST, epoch);
        write(out, last);
        out.bool(leadershipTransfer);
      }
      case Message.VoteResponse(int epoch, boolean granted) -> {
        begin(out, VOTE_RESPONSE, epoch);
        out.bool(granted);
      }
      case Message.AppendRequest append -> {
        begin(out, APPEND_REQUEST, append.epoch());
        write(out, append.previous());
        write(out, append.entries());
        out.number(append.commitIndex());
      }
      case Message.AppendResponse(int epoch, long matchIndex) -> {
        begin(out, APPEND_RESPONSE, epoch);
        out.number(matchIndex);
      }
      case Message.AppendRejected(int epoch, long rejectedIndex, LogPosition hint) -> {
        begin(out, APPEND_REJECTED, epoch);
        out.number(rejectedIndex);
        write(out, hint);
      }
      case Message.Heartbeat heartbeat -> {
        begin(out, HEARTBEAT, heartbeat.epoch());
        out.number(heartbeat.commitIndex());
        out.number(heartbeat.readSequence());
        out.number(heartbeat.ticksSilent());
      }
      case Message.HeartbeatResponse(int epoch, long readSequence) -> {
        begin(out, HEARTBEAT_RESPONSE, epoch);
        out.number(readSequence);
      }
      case Message.StillWriting(int epoch, int overdueTicks) -> {
        // Release 0.5.0 reads this as the response to a heartbeat that confirms no read.
        begin(out, HEARTBEAT_RESPONSE, epoch);
        out.number(-1L - overdueTicks);
      }
      case Message.SnapshotChunk chunk -> {
        begin(out, SNAPSHOT_CHUNK, chunk.epoch());
        write(out, chunk.position());
        write(out, chunk.membership());
        out.number(chunk.totalBytes());
        out.number(chunk.offsetBytes());
        out.bytes(chunk.data());
      }
      case Message.SnapshotResponse(int epoch, long index, long receivedBytes) -> {
        begin(out, SNAPSHOT_RESPONSE, epoch);
        out.number(index);
        out.number(receivedBytes);
      }
      case Message.TimeoutNow(int epoch) -> begin(out, TIMEOUT_NOW, epoch);
      case Message.ReadIndexRequest(int epoch, long readId) -> {
        begin(out, READ_INDEX_REQUEST, epoch);
        out.number(readId);
      }
      case Message.ReadIndexResponse(int epoch, long readId, long index) -> {
        begin(out, READ_INDEX_RESPONSE, epoch);
        out.number(readId);
        out.number(index);
      }
      case Message.Poll(long pollId, MemberReport report) -> {
        begin(out, POLL, report.epoch());
        out.number(pollId);
        write(out, report);
      }
      case Message.PollResponse(long pollId, MemberReport report) -> {
        begin(out, POLL_RESPONSE, report.epoch());
        out.number(pollId);
        write(out, report);
      }
    }
  }

  /** Writes the header that all messages share. */
  private static void begin(BytesWriter out, int kind, int epoch) {
    out.u8(kind);
    out.number(epoch);
  }

  public static Message readMessage(BytesReader in) {
    int kind = in.u8();
    int epoch = in.int32();
    return switch (kind) {
      case PRE_VOTE_REQUEST -> new Message.PreVoteRequest(epoch, readPosition(in));
      case PRE_VOTE_RESPONSE -> new Message.PreVoteResponse(epoch, in.int32(), in.bool());
      case VOTE_REQUEST -> new Message.VoteRequest(epoch, readPosition(in), in.bool());
      case VOTE_RESPONSE -> new Message.VoteResponse(epoch, in.bool());
      case APPEND_REQUEST ->
          new Message.AppendRequest(epoch, readPosition(in), readEntries(in), in.number());
      case APPEND_RESPONSE -> new Message.AppendResponse(epoch, in.number());
      case APPEND_REJECTED -> new Message.AppendRejected(epoch, in.number(), readPosition(in));
      case HEARTBEAT -> new Message.Heartbeat(epoch, in.number(), in.number(), in.int32());
      case HEARTBEAT_RESPONSE -> {
        long readSequence = in.number();
        yield readSequence < 0
            ? new Message.StillWriting(epoch, (int) Math.min(-1 - readSequence, Integer.MAX_VALUE))
            : new Message.HeartbeatResponse(epoch, readSequence);
      }
      case SNAPSHOT_CHUNK ->
          new Message.SnapshotChunk(
              epoch, readPosition(in), readMembership(in), in.number(), in.number(), in.bytes());
      case SNAPSHOT_RESPONSE -> new Message.SnapshotResponse(epoch, in.number(), in.number());
      case TIMEOUT_NOW -> new Message.TimeoutNow(epoch);
      case READ_INDEX_REQUEST -> new Message.ReadIndexRequest(epoch, in.number());
      case READ_INDEX_RESPONSE -> new Message.ReadIndexResponse(epoch, in.number(), in.number());
      case POLL -> new Message.Poll(in.number(), readReport(in, epoch));
      case POLL_RESPONSE -> new Message.PollResponse(in.number(), readReport(in, epoch));
      default -> throw in.corrupt("is a message of unknown type " + kind);
    };
  }
}
