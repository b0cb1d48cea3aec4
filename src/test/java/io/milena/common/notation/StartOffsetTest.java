package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StartOffsetTest {

  private static final long NOW_MS = Instant.parse("2026-11-21T12:00:00Z").toEpochMilli();
  private static final TopicPartition P0 = new TopicPartition("t", 0);

  @Test
  void parsesEveryPositionSyntax() {
    assertThat(parse("earliest")).isEqualTo(new StartOffset.Earliest());
    assertThat(parse("LATEST")).isEqualTo(new StartOffset.Latest());
    assertThat(parse("42")).isEqualTo(new StartOffset.At(42));
    assertThat(parse("-10")).isEqualTo(new StartOffset.BeforeEnd(10));
  }

  @ParameterizedTest
  @CsvSource({
    "2026-11-21, 2026-11-21T00:00:00Z",
    "2026-11-21T11:30, 2026-11-21T11:30:00Z",
    "2026-11-21T11:30:05.25, 2026-11-21T11:30:05.250Z",
    "2026-11-21T11:30:05Z, 2026-11-21T11:30:05Z",
    "2026-11-21t11:30:05z, 2026-11-21T11:30:05Z",
    "2026-11-21 11:30, 2026-11-21T11:30:00Z",
    "2026-11-21T11:30:00+02:00, 2026-11-21T09:30:00Z",
    "2026-11-21T11:30:00 02:00, 2026-11-21T09:30:00Z", // a plus sign in a URL
    "2026-11-21T11:30:00-0530, 2026-11-21T17:00:00Z",
    "2026-11-21T11:30:00+02, 2026-11-21T09:30:00Z",
    "-15m, 2026-11-21T11:45:00Z",
    "-250ms, 2026-11-21T11:59:59.750Z",
    "-7d, 2026-11-14T12:00:00Z",
    "-1D2H3MIN, 2026-11-20T09:57:00Z",
    // Times before the epoch are clamped to it, because negative timestamps have special meanings
    // in ListOffsets.
    "1969-12-31, 1970-01-01T00:00:00Z",
    "-999999999d, 1970-01-01T00:00:00Z",
  })
  void parsesTimeWithAndWithoutPrefix(String text, Instant time) {
    assertThat(parse(text)).isEqualTo(new StartOffset.AtTime(time.toEpochMilli()));
    assertThat(parse("timestamp:" + text)).isEqualTo(new StartOffset.AtTime(time.toEpochMilli()));
  }

  @Test
  void millisecondsRequirePrefix() {
    assertThat(parse("timestamp:1763700000000"))
        .isEqualTo(new StartOffset.AtTime(1_763_700_000_000L));
    assertThat(parse("1763700000000")).isEqualTo(new StartOffset.At(1_763_700_000_000L));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "first",
        "1.5",
        "--3",
        "-15y",
        "timestamp:",
        "timestamp:soon",
        "99999999999999999999",
        "-99999999999999999999",
        "timestamp:99999999999999999999",
        "2026-02-30",
        "2026-11-21T25:00",
        "2026-11-21T11:30+99:00",
        "21.11.2026"
      })
  void rejectsInvalidPositionAndExplainsSyntax(String text) {
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(InputException.class)
        .hasMessageContaining("'" + text + "'")
        .hasMessageContaining(StartOffset.SYNTAX);
  }

  @ParameterizedTest
  @CsvSource({
    "-3M, M may mean months",
    "timestamp:-1M15d, M may mean months",
    "timestamp:1769860800, timestamp:1769860800000",
    "timestamp:1769860800000000, 2026-01-31T12:00:00Z",
    "timestamp:1769860800000000000, 2026-01-31T12:00:00Z"
  })
  void rejectsAmbiguousTimeAndSuggestsWhatWasMeant(String text, String advice) {
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(advice);
  }

  @Test
  void clampsToPartitionOffsetRange() {
    assertThat(resolve("earliest", -1)).isEqualTo(5);
    assertThat(resolve("latest", -1)).isEqualTo(20);
    assertThat(resolve("3", -1)).isEqualTo(5);
    assertThat(resolve("12", -1)).isEqualTo(12);
    assertThat(resolve("99", -1)).isEqualTo(20);
    assertThat(resolve("-4", -1)).isEqualTo(16);
    assertThat(resolve("-400", -1)).isEqualTo(5);
    assertThat(resolve("-9223372036854775807", -1)).isEqualTo(5);
    assertThat(resolve("timestamp:1", 7)).isEqualTo(7);
  }

  @Test
  void timeAfterTheLastRecordIsTheEnd() {
    assertThat(resolve("timestamp:1", -1)).isEqualTo(20);
  }

  private static StartOffset parse(String text) {
    return StartOffset.parse(text, NOW_MS);
  }

  private static long resolve(String text, long found) {
    return parse(text)
        .resolve(Map.of(P0, 5L), Map.of(P0, 20L), Map.of(P0, found))
        .getOrDefault(P0, -1L);
  }
}
