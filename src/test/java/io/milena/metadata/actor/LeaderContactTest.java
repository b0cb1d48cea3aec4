package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaderContactTest {

  @Test
  void aStarvedNodeWaitsLongerForItsLeader() {
    ManualClock clock = new ManualClock();
    LeaderContact contact = new LeaderContact(clock);
    Duration timeout = Duration.ofSeconds(4);
    clock.advanceMs(6_000);
    assertThat(contact.isLostFor(timeout)).isTrue();

    clock.setSlowdown(2);
    assertThat(contact.timeUntilLostFor(timeout)).hasSeconds(1);
    clock.advanceMs(2_001);
    assertThat(contact.isLostFor(timeout)).isTrue();
  }
}
