package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.certificates.SecuritySetup;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.node.settings.StartupException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the TLS restrictions of connections between the nodes of a secured cluster. */
class RemotingTlsTest {

  @TempDir Path data;

  /** Returns the server engine and the client engine of a secured node with these settings. */
  private List<SSLEngine> engines(Map<String, String> settings) {
    Map<String, String> overrides = new HashMap<>(settings);
    overrides.put("milena.secure", "true");
    NodeConfig config =
        NodeConfig.load(
            new StartOptions(
                data,
                Optional.of("127.0.0.1:0"),
                Optional.of("off"),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                overrides));
    SecuritySetup.prepare(config, "cluster", true);
    RemotingTls tls = new RemotingTls(config.security().ofNodes());
    return List.of(tls.createServerSSLEngine("a", 1), tls.createClientSSLEngine("b", 1));
  }

  @Test
  void appliesTheConfiguredProtocolsAndCipherSuites() {
    String suite = "TLS_AES_256_GCM_SHA384";
    assertThat(engines(Map.of("ssl.enabled.protocols", "TLSv1.3", "ssl.cipher.suites", suite)))
        .allSatisfy(engine -> {
          assertThat(engine.getEnabledProtocols()).containsExactly("TLSv1.3");
          assertThat(engine.getEnabledCipherSuites()).containsExactly(suite);
        });
  }

  @Test
  void appliesTheRestrictionsOfTheInterNodeListener() {
    assertThat(engines(Map.of("listener.name.sasl_ssl.ssl.enabled.protocols", "TLSv1.2")))
        .allSatisfy(engine -> assertThat(engine.getEnabledProtocols()).containsExactly("TLSv1.2"));
  }

  @Test
  void rejectsRestrictionsUnderWhichNodesCannotConnect() {
    assertThatThrownBy(
            () -> engines(Map.of("ssl.cipher.suites", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("no cipher suite for connections between nodes");
  }
}
