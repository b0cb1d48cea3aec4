package io.milena.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.Address;
import akka.actor.AddressFromURIString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that every resolvable host name can be encoded in an Akka address and decoded again. */
class AkkaHostTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "broker.example.",
        "Broker-1.Example",
        "0a1b2c3d4e5f",
        "10.0.0.1",
        "::1",
        "fe80::1%eth0",
        "my_kafka",
        "stack_kafka.1.x7",
        "my_kafka.space.svc",
        "my_kafka.",
        "broker.0",
        "käfka",
        "-a",
        "127.1",
        "x6d79.milena-host.invalid.a_b",
        "a_very_long_name.0123456789.0123456789.0123456789.0123456789.0123456789.0123456789.0123456789.0123456789.0123456789"
      })
  void everyHostRoundTrips(String host) {
    Address written = new Address("akka", "system", AkkaHost.of(host), 25520);
    Address parsed = AddressFromURIString.parse(written.toString());
    assertThat(parsed).isEqualTo(written);
    String read = AkkaHost.read(parsed.getHost().orElseThrow());
    assertThat(read).isEqualTo(host.contains(":") ? "[" + host + "]" : host);
  }

  @Test
  void hostsThatAkkaAcceptsAreUnchanged() {
    assertThat(AkkaHost.of("Broker-1.Example")).isEqualTo("Broker-1.Example");
  }
}
