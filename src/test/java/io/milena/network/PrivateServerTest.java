package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.settings.ListenAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class PrivateServerTest {

  private static final int TIMEOUT_MS = 30_000;

  private static PrivateServer start(int port) throws IOException {
    return PrivateServer.start(
        new ListenAddress("PLAINTEXT", "127.0.0.1", port),
        PrivateApiKeys.PEER_DISCOVERY,
        (short) 3,
        () -> new byte[] {1, 2});
  }

  private static ByteBuffer roundTrip(InetSocketAddress address, short key, int version)
      throws IOException {
    return PrivateClient.ANONYMOUS.call(
        address, key, (short) version, ByteBuffer.allocate(0), TIMEOUT_MS);
  }

  @Test
  void servesItsApiClosesOtherConnectionsAndReleasesItsAddress() throws IOException {
    PrivateServer server = start(0);
    InetSocketAddress address = server.address();
    try (Socket idle = new Socket()) {
      idle.connect(address);
      assertThat(roundTrip(address, PrivateApiKeys.PEER_DISCOVERY, 3))
          .isEqualTo(ByteBuffer.wrap(new byte[] {1, 2}));
      assertThatThrownBy(() -> roundTrip(address, PrivateApiKeys.PEER_DISCOVERY, 4))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> roundTrip(address, PrivateApiKeys.CLUSTER_INFO, 3))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("closed the connection");
      server.close();
      start(address.getPort()).close();
      assertThat(idle.getInputStream().read()).as("the end of a silent connection").isEqualTo(-1);
    }
  }
}
