package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests nodes whose HTTP server cannot be loaded, because the JVM's trust store is corrupt. */
@Tag("extended")
@Timeout(180)
class HttpFailureIT {

  @TempDir Path directory;

  private NodeProcess launch(String httpAddress) throws IOException {
    NodeProcess node =
        NodeProcesses.create(
            Files.createDirectories(directory.resolve("node")).toRealPath(),
            NodeProcess.Location.onLoopback(),
            directory.resolve("output.txt"),
            List.of("milena.http=" + httpAddress, "milena.http-port.first-port=0"));
    Path trustStore = Files.writeString(directory.resolve("trusted.p12"), "corrupt");
    node.jvm(NodeProcesses.thisBuild().withFlags("-Djavax.net.ssl.trustStore=" + trustStore));
    node.launch();
    return node;
  }

  @Test
  void nodeWithAnExplicitAddressDoesNotStart() throws Exception {
    try (NodeProcess node = launch("127.0.0.1:0")) {
      Await.until(() -> !node.isRunning(), "the node exits");
      assertThat(node.output()).contains("the HTTP server cannot start", "javax.net.ssl.*");
    }
  }

  @Test
  void statusReportsAFailureAfterTheStartup() throws Exception {
    try (NodeProcess node = launch("auto")) {
      node.awaitReady();
      Files.writeString(node.data().resolve("milena.pid"), Long.toString(node.pid()));
      String address = node.http();
      try (Socket firstClient = new Socket()) {
        firstClient.connect(Connection.parseAll(address).getFirst());
        Await.until(() -> node.http() == null, "the node withdraws its HTTP address");
      }

      assertThat(
              Commands.run(
                  ExitCode.FAILURE, "status", "--data", node.data().toString(), "--timeout", "60s"))
          .contains("the HTTP server failed to start")
          .doesNotContain(address);
    }
  }
}
