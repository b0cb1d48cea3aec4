package io.milena.node.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.ImplicitClientSettings;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Properties;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientPropertiesTest {

  private static final String SCRAM =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  @TempDir Path data;
  private final Properties written = new Properties();

  @BeforeEach
  void write() throws Exception {
    new NodeCertificates(data).createAuthority("cluster", Instant.now());
    ClientProperties.write(data);
    try (Reader reader = Files.newBufferedReader(data.resolve(ImplicitClientSettings.FILE_NAME))) {
      written.load(reader);
    }
  }

  @Test
  void keepsOnlyPropertiesThatNodeWrites() {
    Properties file = new Properties();
    file.putAll(written);
    file.put("config.providers", "file");
    file.put("sasl.client.callback.handler.class", "Evil");

    assertThat(ImplicitClientSettings.known(file)).isEqualTo(written);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "com.sun.security.auth.module.JndiLoginModule required username=\"a\" password=\"b\";",
        SCRAM + " username=\"a\" password=\"b\"; Evil required;",
        SCRAM + " username=\"a\" password=\"\n; Evil required x=\";"
      })
  void noOtherLoginModuleIsLoaded(String login) {
    written.put("sasl.jaas.config", login);

    assertThatThrownBy(() -> ImplicitClientSettings.known(written))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("ScramLoginModule");
  }

  @Test
  void trustStoreFollowsMovedDataDirectory() throws Exception {
    Path file = data.resolve(ImplicitClientSettings.FILE_NAME);
    Files.writeString(
        file, "sasl.mechanism=edited\nssl.truststore.location=/gone/security/trusted.pem\n");

    ClientProperties.write(data);

    assertThat(file)
        .hasContent(
            "sasl.mechanism=edited\nssl.truststore.location="
                + data.resolve("security/trusted.pem"));
  }
}
