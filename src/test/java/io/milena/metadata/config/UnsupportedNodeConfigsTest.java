package io.milena.metadata.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.MetadataImage;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The tables of node configurations. */
class UnsupportedNodeConfigsTest {

  private record KafkaSetting(String treatment, String name, String type, String defaultValue) {}

  private static final List<KafkaSetting> KAFKA =
      ConfigTables.rows("kafka-4.4.txt").stream()
          .map(row -> row.split(" ", 4))
          .map(row -> new KafkaSetting(row[0], row[1], row[2], row.length > 3 ? row[3] : ""))
          .toList();

  private static List<KafkaSetting> treated(String treatment) {
    return KAFKA.stream().filter(setting -> setting.treatment().equals(treatment)).toList();
  }

  @Test
  void everyKafkaSettingHasItsReviewedTreatment() {
    assertThat(KAFKA).hasSizeGreaterThan(370);
    for (KafkaSetting setting : KAFKA) {
      String treatment =
          UnsupportedNodeConfigs.find(setting.name())
              .map(entry -> entry.treatment().name())
              .orElse(
                  NodeConfigDefinitions.definition(setting.name()) == null
                      ? "UNKNOWN"
                      : "ENFORCED");
      assertThat(treatment).as(setting.name()).isEqualTo(setting.treatment());
    }
  }

  /** A setting with a definition that no code reads would be accepted and silently ignored. */
  @Test
  void everyEnforcedSettingIsRead() throws Exception {
    StringBuilder sources = new StringBuilder();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        sources.append(file.endsWith("TopicConfigDefinitions.java") ? "" : Files.readString(file));
      }
    }
    Set<String> read = new HashSet<>();
    Pattern.compile("\"([a-z][a-z0-9.]+)\"")
        .matcher(sources)
        .results()
        .forEach(literal -> read.add(literal.group(1)));
    for (Field constant : TopicConfig.class.getFields()) {
      if (sources.indexOf("TopicConfig." + constant.getName()) >= 0) {
        read.add((String) constant.get(null));
      }
    }
    assertThat(ConfigDefinitions.topic().names())
        .filteredOn(
            name -> !read.contains(name) && !name.matches("(confluent|milena)\\.(key|value)\\..*"))
        .as(
            "topic settings without effect, apart from those of tiered storage, share groups and"
                + " Kafka's tests")
        .allMatch(name ->
            name.matches("(internal|remote|local\\.retention|errors\\.deadletterqueue)\\..*"));
    TopicConfigDefinitions.SYNONYMS.forEach((name, synonyms) -> {
      if (read.contains(name)) {
        synonyms.forEach(synonym -> read.add(synonym.name()));
      }
    });
    // The TLS and SASL code of kafka-clients reads its own settings.
    read.addAll(BrokerSecurityConfigs.CONFIG_DEF.names());
    assertThat(treated("ENFORCED"))
        .map(KafkaSetting::name)
        .filteredOn(name -> !read.contains(name) && !isReadWithPrefix(name, sources))
        .isEmpty();
  }

  /** The code that reads these settings appends the end of their names to a prefix. */
  private static boolean isReadWithPrefix(String name, StringBuilder sources) {
    String end =
        name.replaceFirst(
            "^(share\\.coordinator|group\\.(consumer|share|streams)(\\.(min|max)(?!\\.size))?)\\.",
            "");
    return !end.equals(name) && sources.indexOf(end + '"') >= 0;
  }

  @Test
  void aRejectedSettingIsAcceptedOnlyWithItsDefault() {
    assertThat(treated("REJECTED")).isNotEmpty();
    for (KafkaSetting setting : treated("REJECTED")) {
      var _ = ConfigDefinitions.validateFile(Map.of(setting.name(), setting.defaultValue()));
      for (String name : List.of(setting.name(), "listener.name.out." + setting.name())) {
        Map<String, String> values =
            Map.of(name, setting.type().equals("BOOLEAN") ? "true" : "example.Secret");
        assertThatThrownBy(() -> ConfigDefinitions.validateFile(values))
            .hasMessageContaining(name + " cannot be enforced")
            .hasMessageNotContaining("Secret");
        assertThatThrownBy(() -> ConfigDefinitions.validateNode(values))
            .hasMessageContaining(name + " cannot be enforced");
      }
    }
  }

  @Test
  void kafkasDefaultsAreAccepted() {
    Map<String, String> defaults = new HashMap<>();
    KAFKA.stream()
        .filter(setting -> !setting.defaultValue().isEmpty() && !setting.name().endsWith(".id"))
        .forEach(setting -> defaults.put(setting.name(), setting.defaultValue()));
    assertThat(ConfigDefinitions.validateFile(defaults).unknown()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "listener.name.out.max.connections, 10",
    "listener.name.out.max.connection.creation.rate, 10",
    "listener.name.out.authorizer.class.name, example.Authorizer",
    "listener.name.out.ssl.client.auht, required",
    "authoriser.class.name, example.Authorizer",
    "create.topics.policy.class.name, example.Policy",
    "log.message.timestamp.difference.max.ms, 1000",
    "quota.producer.default, 1048576",
    "quota.consumer.default, 1048576",
    "kafka.rest.api.endpoints.blocklist, api.v3.topics.delete",
    "kafka.rest.api.v2.enable, false",
    "kafka.rest.api.v3.produce.rate.limit.enabled, true",
    "kafka.rest.kafka.rest.resource.extension.class, example.SecurityExtension",
    "confluent.http.server.authentication.method, BASIC",
    "kafka.rest.authentication.method, BASIC"
  })
  void aRestrictionThatWouldNotApplyIsRejected(String name, String value) {
    assertThatThrownBy(() -> ConfigDefinitions.validateFile(Map.of(name, value)))
        .hasMessageContaining(name);
    assertThatThrownBy(() -> ConfigDefinitions.validateNode(Map.of(name, value)))
        .hasMessageContaining(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create.topic.policy.class.name",
        "alter.config.policy.class.name",
        "sasl.oauthbearer.token.endpoint.url",
        "listener.name.out.plain.sasl.server.callback.handler.class"
      })
  void pluginsCannotBeConfiguredAtRunTime(String name) {
    assertThatThrownBy(() -> ConfigDefinitions.validateNode(Map.of(name, "x")))
        .hasMessageContaining("dynamically: Set(" + name);
  }

  @Test
  void valuesOfUnknownTypeAreHidden() {
    Map<String, String> settings = new HashMap<>();
    Stream.concat(
            KAFKA.stream()
                .filter(setting -> setting.type().equals("PASSWORD"))
                .map(KafkaSetting::name),
            Stream.of(
                "confluent.basic.auth.user.info",
                "confluent.license",
                "rsm.config.access.id",
                "zookeeper.connect",
                "ldap.bind",
                "listener.name.out.plain.api"))
        .forEach(name -> settings.put(name, "hunter2"));
    settings.put("queued.max.requests", "7");

    List<EffectiveConfig> described = EffectiveConfigs.describeNode(MetadataImage.EMPTY, settings);

    assertThat(described.toString()).doesNotContain("hunter2");
    assertThat(described)
        .filteredOn(EffectiveConfig::sensitive)
        .map(EffectiveConfig::name)
        .contains("confluent.license", "ldap.bind");
    assertThat(described)
        .filteredOn(it -> it.name().equals("queued.max.requests"))
        .map(EffectiveConfig::value)
        .containsExactly("7");
  }

  @Test
  void reportsEachIneffectiveSettingOnceGroupedByReason() {
    ConfigDefinitions.WithoutEffect without =
        ConfigDefinitions.validateFile(
            Map.of(
                "zookeeper.connect", "z:2181",
                "zookeeper.connection.timeout.ms", "6000",
                "num.io.threads", "8",
                "num.partitions", "3",
                "num.partitons", "3"));
    assertThat(without.ignored().values())
        .containsExactlyInAnyOrder(
            List.of("num.io.threads"),
            List.of("zookeeper.connect", "zookeeper.connection.timeout.ms"));
    assertThat(without.unknown()).containsExactly("num.partitons");
  }

  @Test
  void ignoredSettingsAreStillValidated() {
    assertThatThrownBy(() -> ConfigDefinitions.validateNode(Map.of("num.io.threads", "0")))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("num.io.threads");
  }

  /** Tests per-listener settings (KIP-103). Secrets among them are recognized as sensitive. */
  @Test
  void aListenerMayHaveSettingsOfItsOwn() {
    assertThat(
            ConfigDefinitions.definition(
                    ConfigResource.Type.BROKER, "listener.name.out.plain.sasl.jaas.config")
                .type)
        .isEqualTo(ConfigDef.Type.PASSWORD);
    ConfigDefinitions.WithoutEffect without =
        ConfigDefinitions.validateFile(
            Map.of("listener.name.out.connections.max.reauth.ms", "1000"));
    assertThat(without.ignored()).isEmpty();
    assertThat(without.unknown()).isEmpty();
    assertThatThrownBy(() ->
            ConfigDefinitions.validateFile(
                Map.of("listener.name.out.plain.connections.max.reauth.ms", "soon")))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("listener.name.out.plain.connections.max.reauth.ms");
  }
}
