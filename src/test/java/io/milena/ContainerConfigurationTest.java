package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the container's {@code configure} makes of its environment; it is run by bash as it is. */
class ContainerConfigurationTest {

  private static final Path CONFIGURE = Path.of("deploy/docker/scripts/configure").toAbsolutePath();

  @TempDir Path directory;

  private Map<String, String> configured(Map<String, String> environment) throws Exception {
    Path file = directory.resolve("kafka.properties");
    ProcessBuilder builder =
        new ProcessBuilder(
            "bash",
            CONFIGURE.toString(),
            file.toString(),
            directory.resolve("server.properties").toString());
    builder.environment().keySet().removeIf(name -> !name.equals("PATH"));
    builder.environment().putAll(environment);
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(output).isZero();
    return read(file);
  }

  private static Map<String, String> read(Path file) throws IOException {
    Properties properties = new Properties();
    try (InputStream bytes = Files.newInputStream(file)) {
      properties.load(bytes);
    }
    Map<String, String> settings = new HashMap<>();
    properties.forEach((name, value) -> settings.put(name.toString(), value.toString()));
    return settings;
  }

  @Test
  void variablesAreSettingsByTheRulesOfKafkasImages() throws Exception {
    Map<String, String> settings =
        configured(
            Map.of(
                "KAFKA_LOG_DIRS", "/data",
                "KAFKA_LISTENERS", "INSIDE://:19092,OUTSIDE://:9092",
                "KAFKA_A__B___C_D", "x=1,",
                "KAFKA_CFG_NUM_PARTITIONS", "3",
                "KAFKA_BROKER_RACK", "",
                "CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw"));
    assertThat(settings)
        .containsOnly(
            Map.entry("log.dirs", "/data"),
            Map.entry("listeners", "INSIDE://:19092,OUTSIDE://:9092"),
            Map.entry("milena.http", "off"),
            Map.entry("a_b-c.d", "x=1"),
            Map.entry("num.partitions", "3"),
            Map.entry("milena.cluster.id", "4L6g3nShT-eMCtK--X86sw"));
  }

  @Test
  void whatIsForTheJvmForScriptsOrFromKubernetesIsNoSetting() throws Exception {
    Map<String, String> settings =
        configured(
            Map.of(
                "KAFKA_HEAP_OPTS", "-Xmx1g",
                "KAFKA_JMX_PORT", "9101",
                "KAFKA_LOG4J_ROOT_LOGLEVEL", "INFO",
                "KAFKA_SERVICE_HOST", "10.0.0.1",
                "KAFKA_PORT", "tcp://10.0.0.1:9092",
                "KAFKA_PORT_9092_TCP", "tcp://10.0.0.1:9092"));
    assertThat(settings)
        .containsOnlyKeys("log.dirs", "listeners", "advertised.listeners", "milena.http");
    assertThat(settings).containsEntry("advertised.listeners", "PLAINTEXT://localhost:9092");
  }

  @Test
  void theNodeListensWhereItIsAdvertisedIfNothingElseIsSaid() throws Exception {
    String advertised = "PLAINTEXT://kafka:29092,PLAINTEXT_HOST://[::1]:9092";
    assertThat(configured(Map.of("KAFKA_ADVERTISED_LISTENERS", advertised)))
        .containsEntry("listeners", "PLAINTEXT://0.0.0.0:29092,PLAINTEXT_HOST://0.0.0.0:9092")
        .containsEntry("advertised.listeners", advertised);
  }

  @Test
  void theEnvironmentWinsOverAMountedFile() throws Exception {
    Files.writeString(
        directory.resolve("server.properties"),
        "listeners = PLAINTEXT://:9094\nlog.dirs=/data\nnum.partitions=2");
    assertThat(configured(Map.of("KAFKA_NUM_PARTITIONS", "5")))
        .containsOnly(
            Map.entry("listeners", "PLAINTEXT://:9094"),
            Map.entry("log.dirs", "/data"),
            Map.entry("milena.http", "off"),
            Map.entry("num.partitions", "5"));
  }
}
