package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.milena.common.Clock;
import io.milena.security.BoringSsl;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs {@link TlsHandshakeTest} with BoringSSL. */
@Isolated
class NativeTlsHandshakeTest extends TlsHandshakeTest {
  @Override
  String provider() {
    return BoringSsl.PROVIDER_NAME;
  }

  @Test
  void closedConnectionsNeverLeakFileDescriptors() throws Exception {
    var process = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    int rounds = 20;
    try (WireServer server = start(Map.of(), Clock.system(), List.of())) {
      server.connect().close();
      long before = process.getOpenFileDescriptorCount();
      for (int i = 0; i < rounds; i++) {
        server.connect().close();
        new WireClient(server.port()).close();
        try (WireClient corrupt = new WireClient(server.port())) {
          corrupt.send(new byte[] {0x16, 3, 1, 0, 5, 1, 1, 1, 1, 1});
        }
      }
      WireServer.await("closed", () -> server.metrics().connectionsClosed() == 3 * rounds + 1);
      assertThat(process.getOpenFileDescriptorCount()).isLessThan(before + rounds);
    }
  }
}
