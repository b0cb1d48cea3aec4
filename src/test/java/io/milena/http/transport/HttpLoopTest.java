package io.milena.http.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.budget.HeapAccount;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.network.ManualClock;
import io.milena.network.PeerLog;
import io.milena.node.Await;
import io.milena.security.quota.QuotaManager;
import io.milena.security.quota.QuotaWindow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.pcollections.HashTreePMap;

/** Uses real sockets, with connection handlers that run only when the test triggers them. */
@Timeout(60)
class HttpLoopTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final List<HttpSocket> started = new ArrayList<>();
  private final List<Socket> clients = new ArrayList<>();
  private final QuotaManager quotas = new QuotaManager(QuotaWindow.DEFAULT, QuotaWindow.DEFAULT);
  private HttpLoop loop;
  private int port;

  private void start(Duration idleTimeout, Clock clock) throws IOException {
    ListeningSocket socket =
        ListeningSocket.at(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    port = socket.address().getPort();
    loop =
        HttpLoop.on(
            socket,
            3,
            null,
            new PeerLog(Clock.system(), _ -> {}),
            new HttpLimits(100, LONG, idleTimeout, LONG),
            new HttpQuotas(quotas, clock, (_, _) -> {}),
            HeapAccount.of(64 << 20),
            clock,
            tasks::add,
            started::add);
    loop.start();
  }

  @AfterEach
  void stop() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
    started.forEach(HttpSocket::close);
    loop.stop();
  }

  private Socket connect() throws IOException {
    Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
    clients.add(client);
    return client;
  }

  private void serveNext() throws InterruptedException {
    Runnable next = tasks.poll(10, TimeUnit.SECONDS);
    assertThat(next).isNotNull();
    next.run();
  }

  @Test
  void connectionsThatComeTogetherBeginAFewAtATime() throws Exception {
    start(LONG, Clock.system());
    for (int i = 0; i < 20; i++) {
      connect().getOutputStream().write('G');
    }
    for (int served = 0; served < 20; served++) {
      serveNext();
      assertThat(tasks).hasSizeLessThanOrEqualTo(4);
    }
    assertThat(started).doesNotHaveDuplicates().hasSize(20);
  }

  @Test
  void limitsUnauthenticatedConnectionsToAQuarter() throws Exception {
    ManualClock clock = new ManualClock();
    start(LONG, clock);
    for (int i = 0; i < 60; i++) {
      connect().getOutputStream().write('G');
      serveNext();
    }
    started.subList(0, 10).forEach(HttpSocket::admitted);

    clock.advanceMs(6_000);

    Await.until(() -> loop.connections() <= 10 + 100 / 4, "unauthenticated connections are closed");
    assertThat(loop.connections()).isEqualTo(35);
    for (HttpSocket admitted : started.subList(0, 10)) {
      assertThat(admitted.read()).containsExactly('G');
    }
  }

  @Test
  void anAddressOpensNoMoreConnectionsThanItsQuotaAllows() throws Exception {
    quotas.limit(
        HashTreePMap.singleton(
            new QuotaEntity(Map.of("ip", Optional.empty())),
            HashTreePMap.singleton("connection_creation_rate", 1.0)));
    start(LONG, new ManualClock());
    for (int i = 0; i < 11; i++) {
      connect().getOutputStream().write('G');
      serveNext();
    }

    assertThat(started).filteredOn(HttpSocket::isBeyondQuota).containsExactly(started.getLast());
  }

  @Test
  void idleConnectionIsNotServedAndTimesOut() throws Exception {
    start(Duration.ofMillis(1), Clock.system());
    assertThat(connect().getInputStream().read()).isEqualTo(-1);
    assertThat(tasks).isEmpty();
  }
}
