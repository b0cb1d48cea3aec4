package io.milena.testing.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("A process that another test is starting briefly holds a copy of every socket.")
class FreePortsTest {

  @Test
  void portIsUsableForTcpAndReservedUntilItIsReleased() throws IOException {
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", FreePorts.next());
    try (ServerSocket node = new ServerSocket()) {
      node.bind(address);
    }
    assertThatThrownBy(() -> new DatagramSocket(address).close()).isInstanceOf(BindException.class);

    FreePorts.release(address.getPort());
    try (DatagramSocket otherJvm = new DatagramSocket(address)) {
      assertThat(otherJvm.isBound()).isTrue();
    }
  }
}
