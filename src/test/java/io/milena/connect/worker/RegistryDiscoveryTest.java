package io.milena.connect.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.converters.AvroConverter;
import io.milena.connect.converters.ClusterRegistry;
import io.milena.node.TestNode;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

@ResourceLock("ClusterRegistry")
class RegistryDiscoveryTest {
  @TempDir Path directory;

  @Test
  void aConverterFollowsANodeThatRestartsWithAnotherHttpPort() throws Exception {
    TestNode node = TestNode.start(directory, Map.of("milena.http", "127.0.0.1:0"));
    try (Admin admin = node.admin()) {
      ClusterRegistry.use(Map.of(), new RegistryDiscovery(admin, Map.of())::urls);
      AvroConverter converter = new AvroConverter();
      converter.configure(Map.of("http.read.timeout.ms", "2000"), false);
      byte[] record = converter.fromConnectData("t", null, "before");

      int formerPort = URI.create(node.http()).getPort();
      String listener = "PLAINTEXT://" + node.bootstrap();
      node.close();
      // The former port stays taken, so that the node cannot get it again.
      try (var _ = new ServerSocket(formerPort, 1, InetAddress.getLoopbackAddress())) {
        node =
            TestNode.start(directory, Map.of("milena.http", "127.0.0.1:0", "listeners", listener));

        assertThat(converter.toConnectData("t", record).value()).isEqualTo("before");
      }
    } finally {
      ClusterRegistry.use(Map.of(), List::of);
      node.close();
    }
  }
}
