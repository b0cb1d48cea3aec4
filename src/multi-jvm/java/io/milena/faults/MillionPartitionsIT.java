package io.milena.faults;

import io.milena.metadata.balance.GrowAndShrink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Simulates replica balancing at a size that takes too long for the other test phases. */
@Tag("whole-list")
@Timeout(900)
class MillionPartitionsIT {

  @Test
  void balancesAMillionPartitionsOnAHundredNodes() {
    GrowAndShrink.run(100, 1_000_000);
  }
}
