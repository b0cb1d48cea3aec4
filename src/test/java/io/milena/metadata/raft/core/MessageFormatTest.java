package io.milena.metadata.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.MemberReport;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.RaftCodec;
import io.milena.metadata.raft.Snapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that {@link RaftCodec} reads its own output and rejects malformed input. */
class MessageFormatTest {
  private static final Membership MEMBERSHIP = new Membership(Set.of(1, 2), Set.of(3));
  private static final LogPosition POSITION = new LogPosition(7, 3);
  private static final List<Entry> ENTRIES =
      List.of(
          new Entry(8, 3, new EntryPayload.EpochStart()),
          new Entry(9, 3, new EntryPayload.Command(new byte[] {1, 2})),
          new Entry(10, 3, new EntryPayload.MembershipChanged(MEMBERSHIP)));

  private static final MemberReport REPORT =
      new MemberReport(4, POSITION, new LogPosition(5, 2), true, false, true, MEMBERSHIP, 6, 7);

  private static <T> T copy(Consumer<BytesWriter> writer, Function<BytesReader, T> reader) {
    BytesWriter out = new BytesWriter();
    writer.accept(out);
    return read(out.toByteArray(), reader);
  }

  private static <T> T read(byte[] bytes, Function<BytesReader, T> reader) {
    BytesReader in = new BytesReader(bytes, "test");
    return in.readFully(() -> reader.apply(in));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void messageRoundTrips(Message message) {
    assertThat(copy(out -> RaftCodec.write(out, message), RaftCodec::readMessage))
        .isEqualTo(message);
  }

  @Test
  void everyKindIsCovered() {
    assertThat(messages().map(Object::getClass).distinct())
        .hasSize(Message.class.getPermittedSubclasses().length);
  }

  @Test
  void persistRoundTrips() {
    var full =
        new Persist(
            5,
            Optional.of(new HardState(3, HardState.NO_NODE, 99)),
            OptionalLong.of(8),
            Optional.of(new Snapshot(POSITION, MEMBERSHIP, new byte[] {4})),
            ENTRIES);

    for (Persist persist : List.of(full, Persist.NOTHING)) {
      assertThat(copy(out -> RaftCodec.write(out, persist), RaftCodec::readPersist))
          .isEqualTo(persist);
    }
  }

  @Test
  void rejectsTruncatedInput() {
    BytesWriter out = new BytesWriter();
    RaftCodec.write(out, new Message.AppendRequest(4, POSITION, ENTRIES, 6));
    byte[] bytes = out.toByteArray();

    for (int length = 0; length < bytes.length; length++) {
      byte[] part = Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> read(part, RaftCodec::readMessage))
          .isInstanceOf(UnreadableBytesException.class);
    }
  }

  static Stream<Message> messages() {
    return Stream.of(
        new Message.PreVoteRequest(4, POSITION),
        new Message.PreVoteResponse(3, 4, true),
        new Message.VoteRequest(4, POSITION, true),
        new Message.VoteResponse(4, false),
        new Message.AppendRequest(4, POSITION, ENTRIES, 6),
        new Message.AppendResponse(4, 10),
        new Message.AppendRejected(4, 9, POSITION),
        new Message.Heartbeat(4, 6, 12, 3),
        new Message.HeartbeatResponse(4, 12),
        new Message.StillWriting(4, 0),
        new Message.SnapshotChunk(4, POSITION, MEMBERSHIP, 100, 16, new byte[] {5}),
        new Message.SnapshotResponse(4, 7, 17),
        new Message.TimeoutNow(4),
        new Message.Poll(-5, REPORT),
        new Message.PollResponse(-5, REPORT),
        new Message.ReadIndexRequest(4, -17),
        new Message.ReadIndexResponse(4, -17, 10));
  }
}
