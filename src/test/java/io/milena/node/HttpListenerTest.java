package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the HTTP listener of a node that has no explicit HTTP address. */
@Timeout(120)
@Isolated("counts the threads of the process")
class HttpListenerTest {

  @TempDir private Path data;

  private TestNode start(int firstPort) {
    return TestNode.start(
        data,
        Map.of(
            "milena.http",
            "auto",
            "milena.http-port.first-port",
            "" + firstPort,
            "milena.http-port.advertised",
            "Node.example:80"));
  }

  private static String roundTrip(int port, String host) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket
          .getOutputStream()
          .write(
              Utils.utf8(
                  "GET /topics HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n"));
      return Utils.utf8(socket.getInputStream().readAllBytes());
    }
  }

  private static long servingThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("milena-http"))
        .count();
  }

  @Test
  void picksFreePortStartsLazilyAndRejectsUnknownHosts() throws Exception {
    int port;
    try (ServerSocket taken = new ServerSocket(0);
        TestNode unused = start(taken.getLocalPort())) {
      port = URI.create(unused.http()).getPort();
      assertThat(port).isNotEqualTo(taken.getLocalPort());
      Banner banner = Banner.of(unused.node(), 0);
      assertThat(banner.localHttpUrl()).contains("http://127.0.0.1:" + port);
      assertThat(banner.text("")).endsWith(" http://Node.example:80/console/\n");
    }
    try (TestNode node = start(port)) {
      assertThat(node.http()).as("the unused port was given back").endsWith(":" + port);
      long before = servingThreads();
      for (String host :
          List.of(
              "localhost:1", "app.LOCALHOST", "10.0.0.1", "[::1]", "[::1]:80", "node.example")) {
        assertThat(roundTrip(port, host)).as(host).startsWith("HTTP/1.1 200");
      }
      assertThat(servingThreads()).isEqualTo(before + 1);
      for (String host :
          List.of("evil.example", "127.0.0.1.evil.example", "localhost.evil", "notlocalhost")) {
        assertThat(roundTrip(port, host + ":" + port))
            .startsWith("HTTP/1.1 403")
            .contains("milena.http-port.allowed-hosts=" + host);
      }
      assertThat(roundTrip(port, "{odd}.evil.example")).startsWith("HTTP/1.1 40");
    }
  }

  @Test
  void aPortForOtherMachinesAcceptsOnlyNamesThatNoWebsiteCanHave(@TempDir Path other)
      throws Exception {
    try (TestNode node = TestNode.start(other, Map.of("milena.http", "0.0.0.0:0"))) {
      int port = URI.create(node.http()).getPort();
      for (String host :
          List.of(
              "schema-registry",
              "m.prod.svc",
              "m.prod.svc.cluster.local",
              "host.docker.internal")) {
        assertThat(roundTrip(port, host)).as(host).startsWith("HTTP/1.1 200");
      }
      for (String host : List.of("evil.example", "m.svc.evil.example", "local.example", "com.")) {
        assertThat(roundTrip(port, host)).as(host).startsWith("HTTP/1.1 403");
      }
    }
  }
}
