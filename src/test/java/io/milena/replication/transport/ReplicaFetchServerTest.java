package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.image.MetadataRecord;
import io.milena.network.WireServer;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PeerConnection;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.transport.Awaited;
import io.milena.network.transport.BufferPool;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchRequest.Acknowledge;
import io.milena.replication.stream.ReplicaFetchRequest.Add;
import io.milena.replication.stream.ReplicaFetchRequest.Entry;
import io.milena.replication.stream.ReplicaFetchRequest.Hello;
import io.milena.replication.stream.ReplicaFetchRequest.Limits;
import io.milena.replication.stream.ReplicaFetchRequest.Open;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchRequest.Remove;
import io.milena.replication.stream.ReplicaFetchResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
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

  private static final Limits LIMITS = new Limits(20, 1_000, 1_000);
  private static final Hello HELLO = new Hello(FetchingNode.CLUSTER, 1, 2, LIMITS);
  private static final Add ADD = new Add(0, TOPIC, 0);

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
    return new Open(handle, 1, new Position(leaderEpoch, 0, 0, new LogEnd(end, -1), end), 1_000);
  }

  private static ByteBuffer request(Hello hello, long nodeEpoch, Entry... entries) {
    return new RequestCodec()
        .encode(new ReplicaFetchRequest(hello, nodeEpoch, 0, List.of(entries)));
  }

  /** A connection that has sent its first request, and blocks to read the responses. */
  private final class Session implements AutoCloseable {
    private final BufferPool pool = new BufferPool(Long.MAX_VALUE);
    private final PeerConnection connection;

    Session(ByteBuffer request) throws IOException {
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), leader.port());
      connection =
          PrivateClient.ofNode(PeerSecurity.NONE, WireServer.GUARD.secret())
              .newConnection(SocketChannel.open(), address, pool, () -> null, 1 << 20);
      while (connection.establish() != Awaited.NOTHING) {
        // Each step blocks, because the socket does.
      }
      connection.send(PrivateApiKeys.REPLICA_FETCH, ReplicaFetchFormat.VERSION, request);
      connection.expectStream();
    }

    ReplicaFetchResponse next() throws Exception {
      while (connection.hasUnsent()) {
        connection.write();
      }
      PeerConnection.Response frame;
      while ((frame = connection.poll()) == null) {
        connection.read(pool.acquire(4_096));
      }
      return ResponseCodec.decode(frame.body());
    }

    @Override
    public void close() {
      connection.close();
    }
  }

  private Errors roundTrip(ByteBuffer body) throws Exception {
    try (Session session = new Session(body)) {
      return session.next().error();
    }
  }

  private Errors responseTo(Hello hello, Entry... entries) throws Exception {
    return roundTrip(request(hello, FOLLOWER_EPOCH, entries));
  }

  @Test
  void servesOnlyCurrentIncarnationsOfClusterNodes() throws Exception {
    assertThat(responseTo(HELLO)).isEqualTo(Errors.NONE);
    assertThat(responseTo(new Hello(new Uuid(8, 8), 1, 2, LIMITS)))
        .isEqualTo(Errors.INCONSISTENT_CLUSTER_ID);
    assertThat(responseTo(new Hello(FetchingNode.CLUSTER, 3, 2, LIMITS)))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(responseTo(new Hello(FetchingNode.CLUSTER, 1, 9, LIMITS)))
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
    for (long epoch : new long[] {FOLLOWER_EPOCH - 1, FOLLOWER_EPOCH + 1}) {
      assertThat(roundTrip(request(HELLO, epoch))).isEqualTo(Errors.STALE_BROKER_EPOCH);
    }
  }

  @Test
  void ignoresPositionsOfRejectedNodes() throws Exception {
    roundTrip(request(HELLO, FOLLOWER_EPOCH - 1, ADD, open(0, 1, 0)));
    assertThat(leader.replica("t", 0).positions).hasValue(0);
    responseTo(HELLO, ADD, open(0, 1, 0));
    assertThat(leader.replica("t", 0).positions).hasValue(1);
  }

  @Test
  void malformedFramesCloseConnection() throws Exception {
    Entry[][] wrong = {
      {new Remove(0)},
      {new Acknowledge(0, open(0, 1, 0).position(), 0)},
      {open(3, 1, 0)},
      {new Add(1, TOPIC, 0)},
      {ADD, ADD},
      {ADD, new Acknowledge(0, open(0, 1, 0).position(), 0)},
      {ADD, open(0, 1, 4), new Acknowledge(0, new Position(1, 0, 0, new LogEnd(4, -1), 5), 0)}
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
        request(
            HELLO,
            FOLLOWER_EPOCH,
            new Add(0, later, 0),
            open(0, 1, 0),
            new Add(1, TOPIC, 77),
            open(1, 1, 0),
            new Add(2, TOPIC, 0),
            open(2, 7, 0));
    try (Session session = new Session(first)) {
      assertThat(session.next().entries()).as("unknown topic, partition or epoch").isEmpty();

      leader.apply(new MetadataRecord.TopicCreated("later", later, false, List.of(0)));
      ReplicaFetchResponse response;
      do {
        response = session.next();
      } while (response.entries().isEmpty());
      assertThat(response.entries())
          .singleElement()
          .matches(entry -> entry.handle() == 0 && entry.error() == Errors.NONE);
      assertThat(leader.replica("later", 0).positions).hasValue(1);
    }
  }

  @Test
  @Seeded
  void survivesRandomBytes() throws Exception {
    for (long seed : Seeds.range(100)) {
      Random random = new Random(seed);
      ByteBuffer valid = request(HELLO, FOLLOWER_EPOCH, ADD, open(0, 1, 0));
      byte[] bytes = new byte[valid.remaining()];
      valid.get(bytes);
      // Corrupt a byte after the IDs and the maximum wait, which would delay the response.
      bytes[25 + random.nextInt(bytes.length - 25)] = (byte) random.nextInt();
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
