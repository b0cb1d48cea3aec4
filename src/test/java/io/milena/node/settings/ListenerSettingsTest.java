package io.milena.node.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests listener validation, which matches {@code KafkaConfig} of Kafka 4.4 unless noted otherwise.
 */
class ListenerSettingsTest {

  private static final String TWO_PROTOCOLS =
      " listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT";

  /** Parses space-separated {@code key=value} pairs. */
  private static ListenerSettings read(String settings) {
    Map<String, String> kafka = new LinkedHashMap<>();
    for (String setting : settings.trim().split(" +")) {
      kafka.put(
          setting.substring(0, setting.indexOf('=')), setting.substring(setting.indexOf('=') + 1));
    }
    return ListenerSettings.of(kafka, Optional.empty());
  }

  @Test
  void aControllerListenerIsNeverWeakerThanConfigured() {
    String settings =
        "listeners=INSIDE://:9092,CONTROLLER://:9093 controller.listener.names=CONTROLLER"
            + " controller.quorum.voters=1@a:9093,2@b:9093 listener.security.protocol.map=";
    assertThatThrownBy(() -> read(settings + "INSIDE:PLAINTEXT,CONTROLLER:SSL"))
        .hasMessageContaining("CONTROLLER is configured as SSL, but it would use PLAINTEXT");
    assertThat(read(settings + "INSIDE:SSL,CONTROLLER:PLAINTEXT").all())
        .map(KafkaListener::protocol)
        .containsOnly(SecurityProtocol.SSL);
  }

  @Test
  void eachListenerHasItsNameProtocolAndAddresses() {
    ListenerSettings settings =
        read(
            "listeners=PLAINTEXT://:29092,PLAINTEXT_HOST://0.0.0.0:9092"
                + " advertised.listeners=PLAINTEXT_HOST://localhost:9092,PLAINTEXT://broker:29092"
                + " listener.security.protocol.map=PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT");
    KafkaListener inside =
        new KafkaListener(
            "PLAINTEXT",
            SecurityProtocol.PLAINTEXT,
            new HostPort("", 29092),
            Optional.of(new HostPort("broker", 29092)));
    KafkaListener outside =
        new KafkaListener(
            "PLAINTEXT_HOST",
            SecurityProtocol.PLAINTEXT,
            new HostPort("0.0.0.0", 9092),
            Optional.of(new HostPort("localhost", 9092)));
    assertThat(settings.all()).containsExactly(inside, outside);
    assertThat(settings.betweenNodes()).isEqualTo(inside);
    assertThat(settings.clientListener()).isEqualTo(outside);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "listeners=PLAINTEXT://:9092                                                   | PLAINTEXT",
        "listeners=PLAINTEXT://:9092,CONTROLLER://:9093 controller.listener.names=CONTROLLER |"
            + " PLAINTEXT",
        "listeners=INSIDE://:1,OUTSIDE://:2 inter.broker.listener.name=OUTSIDE         | OUTSIDE",
        "listeners=inside://:1,OUTSIDE://:2 inter.broker.listener.name=Inside          | INSIDE",
        "listeners=OUTSIDE://:1,INSIDE://:2 security.inter.broker.protocol=INSIDE      | INSIDE",
        // Kafka requires an explicit name even if there is only one listener.
        "listeners=INSIDE://:1                                                         | INSIDE",
        "listeners=INSIDE://:1,OUTSIDE://:2 advertised.listeners=OUTSIDE://a:2         | OUTSIDE",
      })
  void selectsInterBrokerListener(String settings, String expected) {
    String all =
        settings.contains("SIDE") || settings.contains("side")
            ? settings + TWO_PROTOCOLS
            : settings;
    assertThat(read(all).betweenNodes().name()).isEqualTo(expected);
  }

  /** This also applies if the listener has no protocol mapping, which Kafka requires. */
  @Test
  void listenersOfControllersAreLeftOut() {
    ListenerSettings settings =
        read(
            "listeners=PLAINTEXT://:9092,CONTROLLER://:9093"
                + " advertised.listeners=PLAINTEXT://a:9092,CONTROLLER://a:9093"
                + " listener.security.protocol.map=PLAINTEXT:PLAINTEXT"
                + " controller.listener.names=CONTROLLER controller.quorum.voters=1@a:9093");
    assertThat(settings.all()).extracting(KafkaListener::name).containsExactly("PLAINTEXT");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "listeners=PLAINTEXT://127.0.0.1:9092,OUTSIDE://[::1]:9092",
        "listeners=PLAINTEXT://:0,OUTSIDE://:0",
        "listeners=PLAINTEXT://:1,OUTSIDE://:2 advertised.listeners=PLAINTEXT://a:3,OUTSIDE://a:3",
        "listeners=PLAINTEXT://:1 advertised.listeners=PLAINTEXT://:1",
        "listeners=PLAINTEXT://my_kafka:1 advertised.listeners=PLAINTEXT://My_Kafka.:1",
        "listeners=PLAINTEXT://:1 advertised.listeners=PLAINTEXT://fe80::1%eth0:1",
        // Kafka rejects this, because it would advertise 0.0.0.0. Milena advertises the host name
        // instead.
        "listeners=PLAINTEXT://0.0.0.0:9092",
      })
  void acceptsListenersThatKafkaAccepts(String settings) {
    assertThat(
            read(settings + " listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT")
                .all())
        .isNotEmpty();
  }

  @Test
  void unadvertisedListenerHasNoAdvertisedAddress() {
    ListenerSettings settings =
        read(
            "listeners=PLAINTEXT://:1,OUTSIDE://:2 advertised.listeners=PLAINTEXT://a:1"
                + " listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT");
    assertThat(settings.all().getLast().advertised()).isEmpty();
    assertThat(settings.clientListener().name()).isEqualTo("PLAINTEXT");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "listeners=9092                                     | write it as NAME://HOST:PORT",
        "listeners=PLAINTEXT://a                            | write it as HOST:PORT",
        "listeners=PLAINTEXT://a:70000                      | from 0 to 65535",
        "listeners=PLAINTEXT://:1,,                         | write it as NAME://HOST:PORT",
        "listeners=INSIDE://:1                              | add INSIDE:PLAINTEXT there",
        "listeners=PLAINTEXT://:1,plaintext://:2            | must have a different name",
        "listeners=INSIDE://:1,OUTSIDE://:1 +               | must have a different port",
        "listeners=INSIDE://127.0.0.1:1,OUTSIDE://127.0.0.2:1 + | must have a different port",
        "listeners=INSIDE://a:1,OUTSIDE://[::1]:1 +         | must have a different port",
        "listeners=INSIDE://:1,OUTSIDE://:2 +               | set inter.broker.listener.name to one"
            + " of INSIDE, OUTSIDE",
        "listeners=INSIDE://:1 inter.broker.listener.name=OUTSIDE + | set"
            + " inter.broker.listener.name to one of INSIDE",
        "listeners=INSIDE://:1,OUTSIDE://:2 advertised.listeners=INSIDE://a:1"
            + " inter.broker.listener.name=OUTSIDE + | to one of INSIDE",
        "listeners=PLAINTEXT://:1 inter.broker.listener.name=PLAINTEXT"
            + " security.inter.broker.protocol=PLAINTEXT | only one of",
        "listeners=PLAINTEXT://:1 advertised.listeners=OTHER://a:1 | not among the listeners"
            + " (PLAINTEXT)",
        "listeners=PLAINTEXT://:1 advertised.listeners=PLAINTEXT://0.0.0.0:1 | cannot connect to"
            + " 0.0.0.0",
        "listeners=PLAINTEXT://:1 advertised.listeners=PLAINTEXT://a:1,PLAINTEXT://b:1 | must have"
            + " a different name",
        "listeners=CONTROLLER://:1 controller.listener.names=CONTROLLER | Add a listener for them",
        "process.roles=controller listeners=C://:1 | requires controller.listener.names",
        "process.roles=controller listeners=C://:1,PLAINTEXT://:2 controller.listener.names=C | has"
            + " only the listeners in",
        "listeners=PLAINTEXT://:1 advertised.listeners=CONTROLLER://a:1"
            + " controller.listener.names=CONTROLLER | no advertised address",
        "listeners=PLAINTEXT://:1 listener.security.protocol.map=PLAINTEXT | write it as"
            + " NAME:PROTOCOL",
        "listeners=PLAINTEXT://:1 listener.security.protocol.map=PLAINTEXT:TLS | with one of"
            + " PLAINTEXT, SSL",
      })
  void rejectsInconsistentSettingsWithRemedy(String settings, String remedy) {
    String all = settings.endsWith("+") ? settings.replace("+", "") + TWO_PROTOCOLS : settings;
    assertThatThrownBy(() -> read(all))
        .isInstanceOfSatisfying(
            StartupException.class,
            rejection ->
                assertThat(rejection.exitCode()).isEqualTo(StartupException.WRONG_CONFIGURATION))
        .hasMessageContaining(remedy);
  }

  @Test
  void commandLineAddressReplacesListenersFromFile() {
    Map<String, String> file = Map.of("listeners", "INSIDE://:1,OUTSIDE://:2");
    assertThat(ListenerSettings.of(file, Optional.of("[::1]:9092")).all())
        .isEqualTo(
            List.of(
                new KafkaListener(
                    "PLAINTEXT",
                    SecurityProtocol.PLAINTEXT,
                    new HostPort("::1", 9092),
                    Optional.of(new HostPort("::1", 9092)))));
  }
}
