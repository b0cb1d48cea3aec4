package io.milena.sql.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.TestCertificates;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobClientsTest {

  @Test
  void settingsOfAJobNeedNoFileAndLackThePasswords(@TempDir Path directory) throws Exception {
    Map<String, String> server = new HashMap<>(new TestCertificates(directory, "ca").of("CN=sql"));
    server.put("security.protocol", "SASL_SSL");
    server.put("sasl.jaas.config", "the password of the server");

    Map<String, String> job = JobClients.of(server, "job");
    Utils.delete(directory.toFile());

    assertThat(job.toString())
        .doesNotContain("the password of the server", TestCertificates.PASSWORD);
    try (DefaultSslEngineFactory tls = new DefaultSslEngineFactory()) {
      tls.configure(
          new AbstractConfig(new ConfigDef().withClientSslSupport(), job, false).values());
      assertThat(tls.keystore().size()).isOne();
      assertThat(tls.truststore().size()).isOne();
    }
  }
}
