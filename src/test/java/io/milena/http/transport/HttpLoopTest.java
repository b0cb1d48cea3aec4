package io.milena.http.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.wire.PeerLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Real sockets; what serves them runs when a test says so. */
class HttpLoopTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final List<HttpSocket> begun = new ArrayList<>();
  private final List<Socket> clients = new ArrayList<>();
  private HttpLoop loop;
  private int port;

  private void start(Duration idleTimeout) throws IOException {
    ListeningSocket socket =
        ListeningSocket.at(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    port = socket.address().getPort();
    loop =
        HttpLoop.on(
            socket,
            null,
            new PeerLog(Clock.system(), _ -> {}),
            new HttpLimits(100, LONG, idleTimeout, LONG),
            Clock.system(),
            tasks::add,
            begun::add);
    loop.start();
  }

  @AfterEach
  void stop() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
    begun.forEach(HttpSocket::close);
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
    start(LONG);
    for (int i = 0; i < 20; i++) {
      connect().getOutputStream().write('G');
    }
    for (int served = 0; served < 20; served++) {
      serveNext();
      assertThat(tasks).hasSizeLessThanOrEqualTo(4);
    }
    assertThat(begun).doesNotHaveDuplicates().hasSize(20);
  }

  @Test
  void connectionThatSaysNothingIsNotServedButClosedInTime() throws Exception {
    start(Duration.ofMillis(1));
    assertThat(connect().getInputStream().read()).isEqualTo(-1);
    assertThat(tasks).isEmpty();
  }
}
