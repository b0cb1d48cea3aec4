package io.milena.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.monitor.health.ReplicaStallReason;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateResponse;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.liveness.PeerLinks;
import io.milena.storage.segment.LogView;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.Test;

class ReplicaStallsApiTest {

  private static final LogView LOG_TO_9 = proxy(LogView.class, (_, _, _) -> 9L);

  private final List<Runnable> scheduled = new ArrayList<>();
  private final ConnectionContext context =
      proxy(
          ConnectionContext.class,
          (_, _, arguments) -> {
            scheduled.add((Runnable) arguments[1]);
            return null;
          });
  private final long[] highWatermarks = {9, 5, 5};
  private boolean isFull;

  private Replica replica(int partition) {
    return proxy(
        Replica.class,
        (_, method, _) ->
            switch (method.getName()) {
              case "partition" -> new TopicPartition("t", partition);
              case "view" ->
                  new ReplicaView(
                      ReplicaRole.LEADER, 1, 1, LOG_TO_9, highWatermarks[partition], 0, 9);
              case "isDiskFull" -> isFull && partition == 0;
              case "waitsFor" -> CompletableFuture.completedStage(List.of(3));
              case "stalledDirectory" -> null;
              case "hashCode" -> partition;
              default -> throw new UnsupportedOperationException(method.getName());
            });
  }

  private CompletableFuture<? extends PrivateResponse> roundTrip() throws Exception {
    List<Replica> replicas = List.of(replica(0), replica(1), replica(2));
    ReplicaDirectory directory =
        new ReplicaDirectory() {
          @Override
          public Replica find(TopicPartition partition) {
            return replicas.get(partition.partition());
          }

          @Override
          public Collection<? extends Replica> all() {
            return replicas;
          }
        };
    return new ReplicaStallsApi(
            1, directory, new PeerLinks(Duration.ofSeconds(1)), () -> MetadataImage.EMPTY)
        .handle(context, ReplicaStallsApi.RPC.version(), ByteBuffer.allocate(0))
        .toCompletableFuture();
  }

  private static List<ReplicaStallReason> read(PrivateResponse response) throws Exception {
    ByteBuffer bytes = ByteBuffer.allocate(response.memoryBytes());
    response.write(new ByteBufferAccessor(bytes));
    return ReplicaStallsApi.RPC.decodeResponse(bytes.flip()).stalls();
  }

  @Test
  void reportsOnlyStalledHighWatermark() throws Exception {
    CompletableFuture<? extends PrivateResponse> response = roundTrip();
    assertThat(response).isNotDone();
    highWatermarks[1] = 6;
    scheduled.getFirst().run();
    assertThat(read(response.join()))
        .containsExactly(new ReplicaStallReason(1, "t", 2, false, List.of(3)));
  }

  @Test
  void reportsFullDiskImmediatelyEvenWithoutLag() throws Exception {
    highWatermarks[1] = 9;
    highWatermarks[2] = 9;
    isFull = true;
    assertThat(read(roundTrip().join()))
        .containsExactly(new ReplicaStallReason(1, "t", 0, true, List.of()));
    assertThat(scheduled).isEmpty();
  }

  private static <T> T proxy(Class<T> type, InvocationHandler behaviour) {
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, behaviour));
  }
}
