package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.network.AsyncPeerConnection;
import io.milena.network.peer.PeerConnection;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReconnectingConnectionTest implements ReconnectingConnection.Owner, Clock {

  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private final AtomicInteger checks = new AtomicInteger();
  private volatile int slowdown = Integer.MAX_VALUE;

  @Test
  void aStarvedNodeWaitsLongerForASilentPeer(@TempDir Path directory) throws Exception {
    try (FetchingNode node = new FetchingNode(1, directory)) {
      InetSocketAddress address = InetSocketAddress.createUnresolved("127.0.0.1", node.port());
      ReconnectingConnection connection =
          new ReconnectingConnection(1, node.loop(), this, () -> address, 1_000, 10, this);
      node.loop().execute(connection::open);

      FetchingNode.await("the timeout has passed several times", () -> checks.get() > 10);
      assertThat(lost).isNotDone();
      slowdown = 1;
      FetchingNode.await("the connection is closed", lost::isDone);
      node.loop().execute(() -> connection.close("the test has ended"));
    }
  }

  @Override
  public int slowdown() {
    checks.incrementAndGet();
    return slowdown;
  }

  @Override
  public long monotonicNanos() {
    return Clock.system().monotonicNanos();
  }

  @Override
  public long wallClockMs() {
    return Clock.system().wallClockMs();
  }

  @Override
  public void disconnected() {
    lost.complete(null);
  }

  @Override
  public void connected(AsyncPeerConnection open) {}

  @Override
  public void onResponse(PeerConnection.Response response) {}

  @Override
  public void onPartialResponse() {}

  @Override
  public void onError(String reason) {}

  @Override
  public void drained() {}
}
