package io.milena.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.net.InetAddress;
import java.util.Random;
import org.apache.kafka.server.authorizer.internals.CidrUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IpNetworkTest {

  @Test
  @Seeded
  void matchesTheSameAddressesAsKafka() throws Exception {
    Random random = new Random(Seeds.single());
    int matches = 0;
    for (int i = 0; i < 5_000; i++) {
      byte[] base = new byte[random.nextBoolean() ? 4 : 16];
      random.nextBytes(base);
      base[0] |= 0x40;
      byte[] near = base.clone();
      near[random.nextInt(near.length)] ^= (byte) (1 << random.nextInt(8));
      String network =
          InetAddress.getByAddress(base).getHostAddress()
              + "/"
              + random.nextInt(base.length * 8 + 1);
      InetAddress host = InetAddress.getByAddress(near);
      boolean expected = CidrUtils.isInRange(host.getHostAddress(), network);
      matches += expected ? 1 : 0;
      assertThat(IpNetwork.parse(network).orElseThrow().contains(host))
          .as("%s in %s", host, network)
          .isEqualTo(expected);
    }
    assertThat(matches).isBetween(1_000, 4_000);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10.0.0.0/33",
        "10/8",
        "10.0.0.0/",
        "10.0.0.0/-1",
        "10.0.0.256/8",
        "10.0.0.0/8/8",
        "::/129",
        "::ffff:10.0.0.0/104",
        "::ffff:10.0.0.0/8",
        "example.org/8",
        "example.org",
        "/8",
        ""
      })
  void rejectsInvalidNetworks(String text) {
    assertThat(IpNetwork.parse(text)).isEmpty();
  }
}
