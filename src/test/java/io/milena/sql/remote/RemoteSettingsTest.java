package io.milena.sql.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.security.CertificateAuthority;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemoteSettingsTest {

  @Test
  void jobsGetTheTrustedCertificatesButNoSecretAndNoFile(@TempDir Path directory) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setCertificateEntry(
        "ca", CertificateAuthority.create("CA", Instant.now(), Duration.ofDays(1)).certificate());
    Path file = directory.resolve("trust.jks");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, "secret".toCharArray());
    }

    RemoteSettings settings =
        RemoteSettings.of(
                Map.of(
                    "flink.url",
                    "https://127.0.0.1:8081",
                    "flink.security.ssl.rest.truststore-password",
                    "secret"),
                Map.of(
                    "bootstrap.servers", "127.0.0.1:9092",
                    "security.protocol", "SASL_SSL",
                    "sasl.jaas.config", "secret",
                    "ssl.truststore.location", file.toString(),
                    "ssl.truststore.password", "secret"))
            .orElseThrow();

    assertThat(settings.kafkaClient().toString())
        .contains("BEGIN CERTIFICATE")
        .doesNotContain("secret", file.toString());
    assertThat(settings.restClient())
        .containsEntry("security.ssl.rest.enabled", "true")
        .containsEntry("security.ssl.rest.truststore-password", "secret");
    assertThat(settings.toString()).doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "flink.url, flink:8081, such as http://",
    "flink.url, http://192.0.2.1:8081, cannot reach the nodes",
    "flink.checkpoints.dir, s3://bucket, shared file system",
    "flink.pipeline.jars, /tmp/x.jar, not a setting",
    "ssl.keystore.location, /tmp/client.p12, client certificate"
  })
  void rejectsWhatCannotWorkRemotely(String name, String value, String reason) {
    Map<String, String> flink = new HashMap<>(Map.of("flink.url", "http://127.0.0.1:8081"));
    Map<String, String> client = new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:9092"));
    (name.startsWith(RemoteSettings.PREFIX) ? flink : client).put(name, value);

    assertThatThrownBy(() -> RemoteSettings.of(flink, client))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(reason);
  }
}
