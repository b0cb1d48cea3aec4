package io.milena.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.network.TestCertificates;
import io.milena.security.BoringSsl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests certificate settings and the errors for invalid ones. */
class TlsContextTest {

  @TempDir Path directory;
  private TestCertificates authority;

  @BeforeEach
  void found() throws Exception {
    authority = new TestCertificates(directory, "authority");
  }

  @Test
  void listenerSettingsTakePrecedenceAndAcceptInlinePem() throws Exception {
    Map<String, String> settings = new HashMap<>();
    settings.put("ssl.keystore.location", "/is/not/there");
    authority
        .pem("node")
        .forEach((name, value) -> settings.put("listener.name.out." + name, value));
    settings.put("listener.name.out.ssl.keystore.location", "");
    TlsContext context = TlsContext.ofListener("OUT", settings, true);
    assertThat(context.renew(settings)).as("nothing has changed").isFalse();
    settings.putAll(Map.of("num.partitions", "3"));
    assertThat(context.renew(settings)).as("nor anything about certificates").isFalse();
  }

  @Test
  void errorsNameTheProblemWithoutSecrets() throws Exception {
    Map<String, String> good = authority.of("node");
    assertThat(rejection(good, "ssl.keystore.password", "wrong-secret"))
        .contains("ssl.keystore", "password was incorrect")
        .doesNotContain("wrong-secret");
    assertThat(rejection(good, "ssl.truststore.password", "wrong-secret"))
        .contains("ssl.truststore", "password was incorrect")
        .doesNotContain("wrong-secret");
    assertThat(rejection(good, "ssl.keystore.location", "/is/not/there"))
        .contains("ssl.keystore.location of listener OUT is /is/not/there", "correct the path");
    assertThat(rejection(good, "ssl.principal.mapping.rules", "RULE:nonsense"))
        .contains("ssl.principal.mapping.rules");
    assertThat(rejection(good, "ssl.client.auth", "maybe")).contains("ssl.client.auth");
    assertThat(rejection(authority.trusting(), "ssl.client.auth", "none"))
        .contains("there is no certificate", "ssl.keystore.location");
    TestCertificates other =
        new TestCertificates(Files.createDirectory(directory.resolve("b")), "b");
    Map<String, String> foreign = new HashMap<>(good);
    foreign.putAll(other.trusting());
    assertThat(rejection(foreign, "ssl.client.auth", "none"))
        .contains("add the issuing CA to ssl.truststore.*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ssl.client.auth                | none                                                           | true
          ssl.enabled.protocols          | TLSv1.3                                                        | true
          listener.name.out.ssl.provider | SunJSSE                                                        | false
          ssl.client.auth                | requested                                                      | false
          ssl.client.auth                | required                                                       | false
          ssl.cipher.suites              | TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 | false
          """)
  void usesBoringSslOnlyIfItSupportsTheSettings(String name, String value, boolean isNative)
      throws Exception {
    Map<String, String> settings = new HashMap<>(authority.of("node"));
    settings.put("ssl.provider", BoringSsl.PROVIDER_NAME);
    settings.put(name, value);

    try (NativeEngine engine =
        TlsContext.ofListener("OUT", settings, false).acceptedNatively().orElse(null)) {
      assertThat(engine != null).isEqualTo(isNative);
    }
  }

  @Test
  void aClientCertificateEndsWhenItExpires() throws Exception {
    Map<String, String> settings = new HashMap<>(authority.of("node"));
    settings.put("ssl.client.auth", "required");
    TlsContext context = TlsContext.ofListener("OUT", settings, false);
    Instant now = Instant.now();

    ClientCertificate valid = certificate(context, now.plusSeconds(3600));
    assertThat(valid.isWithdrawn(now.toEpochMilli())).isFalse();
    assertThat(valid.isWithdrawn(now.plusSeconds(3590).toEpochMilli())).isFalse();
    assertThat(valid.isWithdrawn(now.plusSeconds(3601).toEpochMilli())).isTrue();
    assertThat(certificate(context, now.minusSeconds(5)).isWithdrawn(now.toEpochMilli()))
        .as("the certificate of a resumed session")
        .isTrue();
  }

  private ClientCertificate certificate(TlsContext context, Instant expires) throws Exception {
    var chain =
        KeyStore.getInstance(
                authority.keyStore("ana", expires).toFile(),
                TestCertificates.PASSWORD.toCharArray())
            .getCertificateChain("key");
    return new ClientCertificate(
        context, Arrays.copyOf(chain, chain.length, X509Certificate[].class));
  }

  private static String rejection(Map<String, String> good, String name, String value) {
    Map<String, String> settings = new HashMap<>(good);
    settings.put(name, value);
    try {
      var _ = TlsContext.ofListener("OUT", settings, true);
    } catch (ConfigException e) {
      return String.valueOf(e.getMessage());
    }
    throw new AssertionError(name + " is accepted");
  }

  @Test
  void ignoresCorruptFileDuringReload() throws Exception {
    Map<String, String> settings = authority.of("node");
    TlsContext context = TlsContext.ofListener("OUT", settings, false);
    Path file = Path.of(settings.get("ssl.keystore.location"));
    Files.write(file, new byte[100]);
    Files.setLastModifiedTime(file, java.nio.file.attribute.FileTime.fromMillis(1_000));
    assertThatThrownBy(() -> context.renew(settings)).isInstanceOf(ConfigException.class);
    authority.keyStore("node");
    Files.setLastModifiedTime(file, java.nio.file.attribute.FileTime.fromMillis(2_000));
    assertThat(context.renew(settings)).isTrue();
    assertThat(context.renew(settings)).isFalse();
  }
}
