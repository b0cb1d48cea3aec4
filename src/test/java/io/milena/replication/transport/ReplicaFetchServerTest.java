package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.MetadataRecord;
import io.milena.network.WireServer;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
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

  private ByteBuffer roundTrip(
      Consumer<ReplicaFetchRequestWriter> hello, Consumer<ReplicaFetchRequestWriter> more)
      throws IOException {
    ReplicaFetchRequestWriter request = new ReplicaFetchRequestWriter();
    hello.accept(request);
    request.poll(0, 1_000, 1_000);
    more.accept(request);
    return roundTrip(request.body());
  }

  private ByteBuffer roundTrip(ByteBuffer body) throws IOException {
    return PrivateClient.ofNode(PeerSecurity.NONE, WireServer.GUARD.secret())
        .call(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), leader.port()),
            PrivateApiKeys.REPLICA_FETCH,
            ReplicaFetchFormat.VERSION,
            body,
            TIMEOUT_MS);
  }

  private static Consumer<ReplicaFetchRequestWriter> hello(
      Uuid cluster, int requested, int by, long epoch) {
    return request -> request.beginWithHello(cluster, requested, by, epoch);
  }

  private static Consumer<ReplicaFetchRequestWriter> hello() {
    return hello(FetchingNode.CLUSTER, 1, 2, FOLLOWER_EPOCH);
  }

  private Errors responseTo(Consumer<ReplicaFetchRequestWriter> hello) throws Exception {
    ByteBuffer response = roundTrip(hello, _ -> {});
    return ReplicaFetchResponseReader.read(response, (_, _, _, _, _, _, _, _, _) -> {});
  }

  @Test
  void servesOnlyCurrentIncarnationsOfClusterNodes() throws Exception {
    assertThat(responseTo(hello())).isEqualTo(Errors.NONE);
    assertThat(responseTo(hello(new Uuid(8, 8), 1, 2, FOLLOWER_EPOCH)))
        .isEqualTo(Errors.INCONSISTENT_CLUSTER_ID);
    assertThat(responseTo(hello(FetchingNode.CLUSTER, 3, 2, FOLLOWER_EPOCH)))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(responseTo(hello(FetchingNode.CLUSTER, 1, 9, FOLLOWER_EPOCH)))
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
    for (long epoch : new long[] {FOLLOWER_EPOCH - 1, FOLLOWER_EPOCH + 1}) {
      assertThat(responseTo(hello(FetchingNode.CLUSTER, 1, 2, epoch)))
          .isEqualTo(Errors.STALE_BROKER_EPOCH);
    }
  }

  @Test
  void ignoresPositionsOfRejectedNodes() throws Exception {
    int before = leader.replica("t", 0).positions.get();
    Consumer<ReplicaFetchRequestWriter> position =
        request -> {
          request.added(0, TOPIC, 0);
          request.position(0, (byte) 1, 1, 0, 0, -1, 0);
        };
    roundTrip(hello(FetchingNode.CLUSTER, 1, 2, FOLLOWER_EPOCH - 1), position);
    assertThat(leader.replica("t", 0).positions.get()).isEqualTo(before);
    roundTrip(hello(), position);
    assertThat(leader.replica("t", 0).positions.get()).isEqualTo(before + 1);
  }

  @Test
  void malformedFramesCloseConnection() throws Exception {
    List<Consumer<ReplicaFetchRequestWriter>> wrong =
        List.of(
            request -> request.removed(0),
            request -> request.durable(0, 5),
            request -> request.position(3, (byte) 1, 1, 0, 0, -1, 0),
            request -> request.added(1, TOPIC, 0),
            request -> {
              request.added(0, TOPIC, 0);
              request.added(0, TOPIC, 0);
            },
            request -> {
              request.added(0, TOPIC, 0);
              request.position(0, (byte) 1, 1, 0, 4, -1, 4);
              request.durable(0, 5);
            });
    for (Consumer<ReplicaFetchRequestWriter> entries : wrong) {
      assertThatThrownBy(() -> roundTrip(hello(), entries))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("closed the connection");
    }
    assertThatThrownBy(() -> roundTrip(request -> request.begin(FOLLOWER_EPOCH), _ -> {}))
        .isInstanceOf(IOException.class);
    assertThat(responseTo(hello())).isEqualTo(Errors.NONE);
  }

  @Test
  void waitsForPartitionsThatAreNotLocalYet() throws Exception {
    Uuid later = new Uuid(9, 9);
    ReplicaFetchRequestWriter request = new ReplicaFetchRequestWriter();
    hello().accept(request);
    request.poll(0, 1_000, 1_000);
    request.added(0, later, 0);
    request.position(0, (byte) 1, 1, 0, 0, -1, 0);
    request.added(1, TOPIC, 77);
    request.position(1, (byte) 1, 1, 0, 0, -1, 0);
    request.added(2, TOPIC, 0);
    request.position(2, (byte) 1, 7, 0, 0, -1, 0);
    try (BlockingPeerConnection session =
        PrivateClient.ofNode(PeerSecurity.NONE, WireServer.GUARD.secret())
            .connect(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), leader.port()),
                TIMEOUT_MS)) {
      assertThat(errors(session, request)).as("an unknown topic, partition or epoch").isEmpty();

      leader.apply(new MetadataRecord.TopicCreated("later", later, false, List.of(0)));
      ReplicaFetchRequestWriter next = new ReplicaFetchRequestWriter();
      next.begin(FOLLOWER_EPOCH);
      next.poll(TIMEOUT_MS / 2, 1_000, 1_000);
      assertThat(errors(session, next)).isEqualTo(Map.of(0, Errors.NONE));
      assertThat(leader.replica("later", 0).positions).hasValue(1);
    }
  }

  /**
   * Sends a request in a session, and returns the error of each entry of the response, by handle.
   */
  private static Map<Integer, Errors> errors(
      BlockingPeerConnection session, ReplicaFetchRequestWriter request) throws Exception {
    ByteBuffer response =
        session.call(
            PrivateApiKeys.REPLICA_FETCH,
            ReplicaFetchFormat.VERSION,
            request.body(),
            BlockingPeerConnection.deadlineIn(TIMEOUT_MS));
    Map<Integer, Errors> errors = new HashMap<>();
    assertThat(
            ReplicaFetchResponseReader.read(
                response, (handle, _, _, _, _, error, _, _, _) -> errors.put(handle, error)))
        .isEqualTo(Errors.NONE);
    return errors;
  }

  @Test
  void survivesRandomBytes() throws Exception {
    for (long seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      ReplicaFetchRequestWriter request = new ReplicaFetchRequestWriter();
      hello().accept(request);
      request.poll(0, 1_000, 1_000);
      request.added(0, TOPIC, 0);
      request.position(0, (byte) 1, 1, 0, 0, -1, 0);
      ByteBuffer valid = request.body();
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
    assertThat(responseTo(hello())).isEqualTo(Errors.NONE);
    FetchingNode.await("no session is left over", () -> leader.leading().sessionCount() == 0);
  }
}
