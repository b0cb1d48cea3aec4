package io.milena.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.monitor.health.ReplicaStallReason;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeDiagnosticsClientTest {

  private static final ReplicaStallReason FULL = new ReplicaStallReason(1, "t", 0, true, List.of());

  /** Simulates a node that never sends its report on producers. */
  private static void respond(ServerSocket node) throws Exception {
    try (Socket client = node.accept()) {
      DataInputStream in = new DataInputStream(client.getInputStream());
      int left = in.readInt() - Short.BYTES;
      if (in.readShort() != PrivateApiKeys.REPLICA_STALLS) {
        respond(node);
        return;
      }
      in.skipNBytes(left);
      byte[] body =
          ReplicaStallsApi.RPC.encodeResponse(new ReplicaStallsApi.Response(List.of(FULL), null));
      DataOutputStream out = new DataOutputStream(client.getOutputStream());
      out.writeInt(Integer.BYTES + body.length);
      out.writeInt(0);
      out.write(body);
    }
  }

  private static ServerSocket listen() throws Exception {
    return new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
  }

  private static InetSocketAddress address(ServerSocket node) {
    return InetSocketAddress.createUnresolved("127.0.0.1", node.getLocalPort());
  }

  @Test
  void reportsUnresponsiveNodeAndCollectsOtherResponses() throws Exception {
    try (ServerSocket answering = listen();
        ServerSocket stuck = listen()) {
      Thread node =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  respond(answering);
                } catch (Exception failure) {
                  throw new AssertionError(failure);
                }
              });
      NodeDiagnosticsClient.Diagnostics diagnostics =
          NodeDiagnosticsClient.query(
              PrivateClient.ANONYMOUS, Map.of(1, address(answering), 2, address(stuck)));
      assertThat(diagnostics.stallReasons()).containsExactly(FULL);
      assertThat(diagnostics.unresponsive()).containsExactly(2);
      node.join();
    }
  }
}
