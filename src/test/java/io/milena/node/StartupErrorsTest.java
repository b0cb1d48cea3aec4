package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.node.settings.StartupException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests the startup errors for invalid settings and unavailable resources. */
@Timeout(60)
@Isolated
public class StartupErrorsTest {

  @TempDir Path data;

  @Test
  void unknownSettingLogsOneWarningWithSuggestion() {
    Logger logger = (Logger) LoggerFactory.getLogger(SettingsCheck.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    logger.addAppender(logged);
    Map<String, String> misspelt =
        Map.of("num.partitons", "3", "milena.cluster.jion", "none", "milena.balance.load", "true");
    try (TestNode node = TestNode.start(data, misspelt)) {
      assertThat(node.node().kafkaAddresses()).hasSize(1);
    } finally {
      logger.detachAppender(logged);
    }
    assertThat(logged.list)
        .filteredOn(event -> event.getLevel() == Level.WARN)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly(
            "Ignoring the unknown setting num.partitons: did you mean num.partitions?",
            "Ignoring the unknown setting milena.cluster.jion: did you mean"
                + " milena.cluster.join?");
  }

  @ParameterizedTest
  @CsvSource({
    "num.partitions, many",
    "num.partitions, 0",
    "log.segment.bytes, 1",
    "log.durability, sometimes",
    "group.max.size, x",
    "num.network.threads, 0",
    "milena.network.threads, 0",
    "process.roles, leader",
    "node.id, -1",
    "milena.balance.load, sometimes",
    "milena.balance.interval, 1 ms",
    "milena.balance.interval, soon",
    "milena.http-port.max-connections, many",
    "milena.http-port.idle-timeout, soon",
    "milena.http-port.request-header-timeout, 0 s",
    "milena.http-port.cors-origins, good.example",
    "milena.http-port.cors-origins, http://good.example/page",
    "milena.http-port.advertised, good.example",
    "listeners, 9092",
    "listeners, SSL://127.0.0.1:0",
    "advertised.listeners, PLAINTEXT://127.0.0.1",
  })
  void aWrongValueIsAConfigurationErrorThatNamesTheSetting(String name, String value) {
    StartupException failure =
        catchThrowableOfType(StartupException.class, () -> start(Map.of(name, value)).stop());
    assertThat(failure).isNotNull();
    assertThat(failure.exitCode()).isEqualTo(StartupException.WRONG_CONFIGURATION);
    assertThat(failure).hasMessageContaining(name);
    assertThat(data).as("nothing was created").isEmptyDirectory();
    start(Map.of()).stop(); // the directory is still usable
  }

  @Test
  void settingThatMisspellsTheSeparatorInAListenerNameIsRejected() {
    Map<String, String> settings =
        Map.of(
            "listeners", "PLAINTEXT://127.0.0.1:0,MY_EXT://127.0.0.1:0",
            "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,MY_EXT:PLAINTEXT",
            "listener.name.my.ext.ssl.client.auth", "required");
    assertThatThrownBy(() -> start(settings).stop())
        .hasMessageContaining("Rename it to listener.name.my_ext.ssl.client.auth");
  }

  @Test
  void rejectsDirectoryOfAnotherNode() {
    start(Map.of("node.id", "3")).stop();
    assertThatThrownBy(() -> start(Map.of("node.id", "7")).stop())
        .isInstanceOfSatisfying(
            StartupException.class,
            rejection ->
                assertThat(rejection.exitCode()).isEqualTo(StartupException.WRONG_CONFIGURATION))
        .hasMessageContaining("belongs to node 3");
  }

  /**
   * Otherwise the node would bootstrap a new cluster and treat every existing log as belonging to a
   * deleted topic.
   */
  @Test
  void missingMetadataIsNotRecreated() throws Exception {
    start(Map.of()).stop();
    Path journal = data.resolve("metadata").resolve("events");
    assertThat(journal).isNotEmptyDirectory();
    Files.move(journal, data.resolve("elsewhere"));
    assertThatThrownBy(() -> start(Map.of()).stop())
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(journal.toString(), "restore a backup", "--join");

    Files.move(data.resolve("elsewhere"), journal);
    start(Map.of()).stop();
  }

  @Test
  void corruptMetadataErrorNamesTheFile() throws Exception {
    start(Map.of()).stop();
    Path file = data.resolve("metadata/events/%020d.journal".formatted(1));
    byte[] content = Files.readAllBytes(file);
    content[content.length / 2] ^= 1;
    Files.write(file, content);
    assertThatThrownBy(() -> start(Map.of()).stop())
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(file.toString(), "is corrupt at byte");
  }

  @Test
  void rejectsDirectoryInUse() {
    try (TestNode _ = TestNode.start(data)) {
      assertInUse(Map.of("listeners", "PLAINTEXT://127.0.0.1:0"), data.toString());
    }
  }

  @Test
  void reportsAllPortsInUseBeforeCreatingFiles() throws Exception {
    InetAddress loopback = InetAddress.getByName("127.0.0.1");
    try (ServerSocket kafka = new ServerSocket(0, 1, loopback);
        ServerSocket cluster = new ServerSocket(0, 1, loopback);
        ServerSocket http = new ServerSocket(0, 1, loopback)) {
      Map<String, String> settings =
          Map.of(
              "listeners",
              "PLAINTEXT://127.0.0.1:" + kafka.getLocalPort(),
              "milena.cluster.port",
              String.valueOf(cluster.getLocalPort()),
              "milena.http",
              "127.0.0.1:" + http.getLocalPort());
      assertInUse(
          settings,
          "127.0.0.1:" + kafka.getLocalPort() + " for Kafka clients is in use; set by --kafka",
          "127.0.0.1:" + cluster.getLocalPort() + " for the other nodes is in use; set by",
          "127.0.0.1:" + http.getLocalPort() + " for HTTP is in use; set by --http",
          "choose other addresses, such as: --kafka 127.0.0.1:");
      assertThat(data).isEmptyDirectory();
    }
  }

  @Test
  void onePortForTwoPurposesIsAConfigurationError() {
    assertThatThrownBy(() ->
            start(
                    Map.of(
                        "listeners",
                        "PLAINTEXT://127.0.0.1:12190",
                        "milena.http",
                        "127.0.0.1:22190"))
                .stop())
        .isInstanceOfSatisfying(
            StartupException.class,
            rejection ->
                assertThat(rejection.exitCode()).isEqualTo(StartupException.WRONG_CONFIGURATION))
        .hasMessageContainingAll("127.0.0.1:22190 for HTTP", "already uses it for the other nodes");
  }

  @Test
  void anAddressOfAnotherMachineIsAConfigurationError() {
    assertThatThrownBy(() -> start(Map.of("listeners", "PLAINTEXT://192.0.2.1:0")).stop())
        .isInstanceOfSatisfying(
            StartupException.class,
            rejection ->
                assertThat(rejection.exitCode()).isEqualTo(StartupException.WRONG_CONFIGURATION))
        .hasMessageContaining("192.0.2.1:0 for Kafka clients is unavailable");
    assertThat(data).isEmptyDirectory();
  }

  private void assertInUse(Map<String, String> settings, String... named) {
    assertThatThrownBy(() -> start(settings).stop())
        .isInstanceOfSatisfying(
            StartupException.class,
            rejection -> assertThat(rejection.exitCode()).isEqualTo(StartupException.IN_USE))
        .hasMessageContainingAll(named);
  }

  private Node start(Map<String, String> settings) {
    Optional<String> http =
        settings.containsKey("milena.http") ? Optional.empty() : Optional.of("off");
    boolean hasListeners = settings.containsKey("listeners");
    return Node.start(
        NodeConfig.load(
            new StartOptions(
                data,
                hasListeners ? Optional.empty() : Optional.of("127.0.0.1:0"),
                http,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                settings)));
  }
}
