package io.milena.node.warmup;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.network.peer.PrivateClient;
import io.milena.node.TestNode;
import io.milena.node.settings.KafkaListener;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class WarmUpTest {

  /** A malformed request would close the connection and warm up nothing. */
  @Test
  void everyWarmUpRequestGetsResponse(@TempDir Path data) {
    try (TestNode node = TestNode.start(data)) {
      KafkaListener listener =
          new KafkaListener(
              "PLAINTEXT",
              SecurityProtocol.PLAINTEXT,
              node.node().kafkaAddresses().getFirst(),
              Optional.empty());
      assertThatCode(() -> WarmUp.send(listener, PrivateClient.ANONYMOUS))
          .doesNotThrowAnyException();
    }
  }
}
