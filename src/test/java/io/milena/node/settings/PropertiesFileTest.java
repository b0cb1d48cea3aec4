package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A {@code server.properties} given as {@code --config}. */
class PropertiesFileTest {

  @TempDir Path directory;

  private Path write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text, StandardCharsets.ISO_8859_1);
  }

  private static StartOptions options(Object... arguments) {
    List<String> all = new ArrayList<>();
    for (Object argument : arguments) {
      all.add(argument.toString());
    }
    return StartOptions.parse(all.toArray(String[]::new));
  }

  @Test
  void anOldBindAddressIsNotWidenedToAllInterfaces() throws IOException {
    Path file = write("server.properties", "host.name=10.0.0.5\nport=9093\n");
    assertThatThrownBy(() -> Sources.of(options("--config", file), Map.of()))
        .hasMessageContaining("listeners=PLAINTEXT://10.0.0.5:9093");
    StartOptions replaced = options("--config", file, "-o", "listeners=PLAINTEXT://10.0.0.5:1");
    assertThat(Sources.of(replaced, Map.of()).kafka()).containsKey("listeners");
  }

  @Test
  void itIsReadAsKafkaReadsIt() throws IOException {
    Path secrets = write("secrets.properties", "rack=r7\n");
    Path file =
        write(
            "server.properties",
            """
            # a comment
            ! another
            node.id : 3
            log.retention.hours 48
            num.partitions=1
            num.partitions=6 \s
            log.dirs=/data/a,\\
                /data/b
            message.max.bytes=\\u0031000
            super.users=User:a\\=b
            config.providers=file
            config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
            broker.rack=${file:%s:rack}
            log.cleaner.threads=${env:CLEANERS}
            min.insync.replicas=${COPIES}
            principal.builder.class=${UNSET}
            """
                .formatted(secrets));
    assertThat(PropertiesFile.read(file, Map.of("CLEANERS", "4", "COPIES", "2")))
        .containsOnly(
            Map.entry("node.id", "3"),
            Map.entry("log.retention.hours", "48"),
            Map.entry("num.partitions", "6"),
            Map.entry("log.dirs", "/data/a,/data/b"),
            Map.entry("message.max.bytes", "1000"),
            Map.entry("super.users", "User:a=b"),
            Map.entry("broker.rack", "r7"),
            Map.entry("log.cleaner.threads", "4"),
            Map.entry("min.insync.replicas", "2"),
            Map.entry("principal.builder.class", "${UNSET}"));
  }

  @Test
  void parseErrorNamesTheFile() throws IOException {
    Path file = write("server.properties", "log.dirs=\\u12\n");
    assertThatThrownBy(() -> PropertiesFile.read(file, Map.of()))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(file.toString());
  }

  /** Some Kafka setting names are prefixes of others, which a tree of settings cannot represent. */
  @Test
  void overridesEarlierFilesButNotCommandLine() throws IOException {
    Path defaults = write("milena.conf", "num.partitions = 2\nlog.retention { hours = 5 }\n");
    Path file =
        write(
            "server.properties",
            "num.partitions=3\n"
                + "min.insync.replicas=2\n"
                + "a=1\n"
                + "a.b=2\n"
                + "a.b.c=3\n"
                + "milena.balance.load=false\n");
    Sources sources =
        Sources.of(
            options("--config", defaults, "--config", file, "-o", "min.insync.replicas=1"),
            Map.of());
    assertThat(sources.kafka())
        .containsOnly(
            Map.entry("num.partitions", "3"),
            Map.entry("log.retention.hours", "5"),
            Map.entry("min.insync.replicas", "1"),
            Map.entry("a", "1"),
            Map.entry("a.b", "2"),
            Map.entry("a.b.c", "3"),
            Map.entry("listeners", "PLAINTEXT://:9092"));
    assertThat(sources.merged().getBoolean("milena.balance.load")).isFalse();
  }

  @Test
  void nodesThatAreAllControllersFindEachOtherByTheirVoters() throws IOException {
    String voters = "controller.quorum.voters=1@a:9093,2@b:9093\n";
    Path combined =
        write(
            "combined.properties",
            voters
                + "process.roles=broker,controller\ncontroller.listener.names=CONTROLLER\n"
                + "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\n");
    NodeConfig config = NodeConfig.load(options("--config", combined));
    assertThat(config.cluster().join()).hasToString("[a:9093, b:9093]");
    assertThat(config.listeners().all())
        .extracting(KafkaListener::name, each -> each.advertised().isPresent())
        .containsExactly(tuple("PLAINTEXT", true), tuple("CONTROLLER", false));

    Path apart = write("apart.properties", voters + "process.roles=broker\n");
    assertThat(NodeConfig.load(options("--config", apart)).cluster().join())
        .hasToString("[a:9093, b:9093]");
    Path alone = write("alone.properties", "controller.quorum.voters=1@localhost:9093\n");
    assertThat(NodeConfig.load(options("--config", alone)).cluster().join()).isEmpty();
  }

  @Test
  void everyListedControllerVotesAndIsReachedAtItsListedAddress() throws IOException {
    Path file =
        write(
            "controller.properties",
            """
            process.roles=controller
            node.id=2
            listeners=CONTROLLER://:9093
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@a:9093,12@b:9093,2@c:9093,4@d:9093,5@e:9093
            """);
    ClusterSettings cluster = NodeConfig.load(options("--config", file)).cluster();
    assertThat(cluster.address()).hasToString("c:19093");
    assertThat(cluster.voters()).isEqualTo(5);
  }

  @Test
  void aBrokerNeverJoinsAnEncryptedControllerWithoutTls() throws IOException {
    Path file =
        write(
            "broker.properties",
            """
            process.roles=broker
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:SASL_SSL,PLAINTEXT:PLAINTEXT
            controller.quorum.voters=1@a:9093
            """);
    assertThatThrownBy(NodeConfig.load(options("--config", file))::controllerListenerToJoin)
        .hasMessageContaining("use TLS for both or for neither");
  }

  @Test
  void derivesDataDirectoryFromLogDirs() throws IOException {
    Path a = directory.resolve("a");
    Path b = directory.resolve("b");
    Path file = write("server.properties", "log.dirs=%s,%s\n".formatted(a, b));
    assertThat(DataLocation.of(options("--config", file), Map.of())).contains(a);
    NodeConfig config = NodeConfig.load(options("--config", file, "--data", a));
    assertThat(config.logDirs()).containsExactly(a.resolve("partitions"), b);

    Files.createDirectories(b.resolve("metadata"));
    assertThat(DataLocation.of(options("--config", file), Map.of()))
        .as("the order of log.dirs has changed since the first start")
        .contains(b);
    assertThat(DataLocation.of(options("--config", file, "-o", "metadata.log.dir=" + a), Map.of()))
        .contains(a);
    assertThat(DataLocation.of(options("-o", "log.dirs=" + a), Map.of()))
        .as("bin/milena has a directory of its own")
        .isEmpty();
  }
}
