package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.MetadataRecord;
import io.milena.network.WireServer;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchRequest.Add;
import io.milena.replication.stream.ReplicaFetchRequest.Entry;
import io.milena.replication.stream.ReplicaFetchRequest.Flushed;
import io.milena.replication.stream.ReplicaFetchRequest.Hello;
import io.milena.replication.stream.ReplicaFetchRequest.Open;
import io.milena.replication.stream.ReplicaFetchRequest.Poll;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchRequest.Remove;
import io.milena.replication.stream.ReplicaFetchResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which nodes may fetch from a leader, and how the leader handles malformed frames. */
@Timeout(240)
class ReplicaFetchServerTest {
  private static final Uuid TOPIC = new Uuid(5, 5);
  private static final long FOLLOWER_EPOCH = 22;
  private static final int TIMEOUT_MS = 60_000;

  private static final Hello HELLO = new Hello(FetchingNode.CLUSTER, 1, 2);
  private static final Add ADD = new Add(0, TOPIC, 0);

  /** A blocking client can read only one response to each request. */
  private static final short VERSION = ReplicaFetchFormat.POLLED_VERSION;

  private FetchingNode leader;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    leader = new FetchingNode(1, directory);
    leader.apply(FetchingNode.registered(1, 1, leader.port()));
    // Node 2 is this test.
    leader.apply(FetchingNode.registered(2, FOLLOWER_EPOCH, 1));
    leader.apply(
        FetchingNode.led(0, List.of(1, 2), 1, 1),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0)));
  }

  @AfterEach
  void stop() throws Exception {
    leader.close();
  }

  private static Open open(int handle, int leaderEpoch, long end) {
    return new Open(handle, 1, new Position(leaderEpoch, 0, new LogEnd(end, -1), end), 0);
  }

  private static ByteBuffer poll(Hello hello, long nodeEpoch, int maxWaitMs, Entry... entries) {
    return new RequestCodec(VERSION)
        .encode(
            new ReplicaFetchRequest(
                hello, nodeEpoch, new Poll(maxWaitMs, 1_000, 1_000), 0, List.of(entries)));
  }

  private BlockingPeerConnection connect() throws IOException {
    return PrivateClient.ofNode(PeerSecurity.NONE, WireServer.GUARD.secret())
        .connect(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), leader.port()), TIMEOUT_MS);
  }

  private static ReplicaFetchResponse call(BlockingPeerConnection session, ByteBuffer body)
      throws Exception {
    return new ResponseCodec(VERSION)
        .decode(
            session.call(
                PrivateApiKeys.REPLICA_FETCH,
                VERSION,
                body,
                BlockingPeerConnection.deadlineIn(TIMEOUT_MS)));
  }

  private Errors roundTrip(ByteBuffer body) throws Exception {
    try (BlockingPeerConnection session = connect()) {
      return call(session, body).error();
    }
  }

  private Errors responseTo(Hello hello, Entry... entries) throws Exception {
    return roundTrip(poll(hello, FOLLOWER_EPOCH, 0, entries));
  }

  @Test
  void servesOnlyCurrentIncarnationsOfClusterNodes() throws Exception {
    assertThat(responseTo(HELLO)).isEqualTo(Errors.NONE);
    assertThat(responseTo(new Hello(new Uuid(8, 8), 1, 2)))
        .isEqualTo(Errors.INCONSISTENT_CLUSTER_ID);
    assertThat(responseTo(new Hello(FetchingNode.CLUSTER, 3, 2)))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(responseTo(new Hello(FetchingNode.CLUSTER, 1, 9)))
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
    for (long epoch : new long[] {FOLLOWER_EPOCH - 1, FOLLOWER_EPOCH + 1}) {
      assertThat(roundTrip(poll(HELLO, epoch, 0))).isEqualTo(Errors.STALE_BROKER_EPOCH);
    }
  }

  @Test
  void ignoresPositionsOfRejectedNodes() throws Exception {
    roundTrip(poll(HELLO, FOLLOWER_EPOCH - 1, 0, ADD, open(0, 1, 0)));
    assertThat(leader.replica("t", 0).positions).hasValue(0);
    responseTo(HELLO, ADD, open(0, 1, 0));
    assertThat(leader.replica("t", 0).positions).hasValue(1);
  }

  @Test
  void malformedFramesCloseConnection() throws Exception {
    Entry[][] wrong = {
      {new Remove(0)},
      {new Flushed(0, 5)},
      {open(3, 1, 0)},
      {new Add(1, TOPIC, 0)},
      {ADD, ADD},
      {ADD, new Flushed(0, 0)},
      {ADD, open(0, 1, 4), new Flushed(0, 5)}
    };
    for (Entry[] entries : wrong) {
      assertThatThrownBy(() -> responseTo(HELLO, entries))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("closed the connection");
    }
    assertThatThrownBy(() -> responseTo(null)).isInstanceOf(IOException.class);
    assertThat(responseTo(HELLO)).isEqualTo(Errors.NONE);
  }

  @Test
  void waitsForPartitionsThatAreNotLocalYet() throws Exception {
    Uuid later = new Uuid(9, 9);
    ByteBuffer first =
        poll(
            HELLO,
            FOLLOWER_EPOCH,
            0,
            new Add(0, later, 0),
            open(0, 1, 0),
            new Add(1, TOPIC, 77),
            open(1, 1, 0),
            new Add(2, TOPIC, 0),
            open(2, 7, 0));
    try (BlockingPeerConnection session = connect()) {
      assertThat(call(session, first).entries()).as("unknown topic, partition or epoch").isEmpty();

      leader.apply(new MetadataRecord.TopicCreated("later", later, false, List.of(0)));
      assertThat(call(session, poll(null, FOLLOWER_EPOCH, TIMEOUT_MS / 2)).entries())
          .singleElement()
          .matches(entry -> entry.handle() == 0 && entry.error() == Errors.NONE);
      assertThat(leader.replica("later", 0).positions).hasValue(1);
    }
  }

  @Test
  void survivesRandomBytes() throws Exception {
    for (long seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      ByteBuffer valid = poll(HELLO, FOLLOWER_EPOCH, 0, ADD, open(0, 1, 0));
      byte[] bytes = new byte[valid.remaining()];
      valid.get(bytes);
      // Corrupt a byte after the hello, so that parsing gets past it.
      bytes[25 + random.nextInt(bytes.length - 25)] = (byte) random.nextInt();
      // A maximum wait above 0 would delay the response.
      bytes[26] = 0;
      try {
        roundTrip(ByteBuffer.wrap(bytes));
      } catch (IOException e) {
        assertThat(e).as("seed %d", seed).hasMessageContaining("closed the connection");
      }
    }
    assertThat(responseTo(HELLO)).isEqualTo(Errors.NONE);
    FetchingNode.await("no session is left over", () -> leader.leading().sessionCount() == 0);
  }
}
