package io.milena.network;

import io.milena.common.Clock;
import io.milena.network.handler.ApiHandler;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.settings.ListenerSecurity;
import io.milena.network.settings.NetworkConfig;
import io.milena.network.transport.TlsContext;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs {@link FramingTest} over TLS connections. */
@Isolated
@Tag("slow")
class TlsFramingTest extends FramingTest {
  private static Map<String, String> ofListener;
  private static TlsContext ofClients;

  @BeforeAll
  static void issue(@TempDir Path directory) throws Exception {
    TestCertificates authority = new TestCertificates(directory, "authority");
    ofListener = authority.of("node");
    ofClients = TlsContext.ofClient(authority.trusting());
  }

  /** Returns the name of the listener's TLS provider. */
  String provider() {
    return "SunJSSE";
  }

  @Override
  WireServer start(NetworkConfig config, Clock clock, ApiHandler... handlers) throws Exception {
    Map<String, String> settings = new HashMap<>(ofListener);
    settings.put("ssl.provider", provider());
    return WireServer.start(
        new ListenerSecurity(TlsContext.ofListener("LISTENER", settings, false)),
        new PeerSecurity(ofClients),
        config,
        clock,
        handlers);
  }
}
