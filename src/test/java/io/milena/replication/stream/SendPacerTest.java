package io.milena.replication.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.Test;

class SendPacerTest {

  private static final long MS = 1_000_000;

  private final SendPacer pacer = new SendPacer();
  private long sent;

  private void send(int bytes, long atMs) {
    pacer.onSent(bytes, atMs * MS);
    sent++;
  }

  private void roundTrip(long fromMs, long toMs) {
    send(0, fromMs);
    pacer.onAcknowledged(sent, toMs * MS);
  }

  @Test
  void sendsAtOnceUntilAnAcknowledgementIsOverdue() {
    roundTrip(0, 20);
    send(100, 100);
    send(100, 124);
    assertThat(pacer.delayMs(125 * MS)).isZero();
    assertThat(pacer.delayMs(126 * MS)).isEqualTo(SendPacer.BUSY_INTERVAL_MS - 2);
    assertThat(pacer.delayMs(140 * MS)).as("the wait is bounded").isZero();

    pacer.onAcknowledged(sent - 1, 126 * MS);
    assertThat(pacer.delayMs(126 * MS)).isZero();
  }

  @Test
  void spacesSmallResponsesAfterABurst() {
    roundTrip(0, 20);
    for (int i = 0; i < SendPacer.BURST_RESPONSES; i++) {
      assertThat(pacer.delayMs(100 * MS)).isZero();
      send(100, 100);
    }
    assertThat(pacer.delayMs(100 * MS)).isOne();
    send(SendPacer.LARGE_RESPONSE_BYTES, 101);
    assertThat(pacer.delayMs(101 * MS)).isZero();
  }

  @Test
  void roundTripIsTheMinimumOfRecentPeriods() {
    long periodMs = SendPacer.PERIOD_NANOS / MS;
    roundTrip(0, 9);
    roundTrip(10, 12);
    roundTrip(20, 80);
    roundTrip(periodMs, periodMs + 60);
    assertThat(pacer.roundTripNanos()).isEqualTo(2 * MS);
    roundTrip(2 * periodMs, 2 * periodMs + 70);
    assertThat(pacer.roundTripNanos()).isEqualTo(60 * MS);
  }

  @Test
  void limitsTheResponsesInFlight() {
    while (!pacer.isBlocked()) {
      send(0, 0);
    }
    assertThat(sent).isEqualTo(SendPacer.IN_FLIGHT_MAX);
    assertThatThrownBy(() -> pacer.onAcknowledged(sent + 1, MS))
        .isInstanceOf(InvalidRequestException.class);
    pacer.onAcknowledged(1, MS);
    assertThat(pacer.isBlocked()).isFalse();
  }
}
