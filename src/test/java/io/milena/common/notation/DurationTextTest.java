package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {

  @ParameterizedTest
  @CsvSource({
    "3d, 259200000, 3d",
    "1h 30m, 5400000, 1h30m",
    "1.5 hours, 5400000, 1h30m",
    "7 days, 604800000, 7d",
    "2w, 1209600000, 14d",
    "2 min, 120000, 2m",
    "1001ms, 1001, 1s1ms",
    "0s, 0, 0s"
  })
  void aDurationIsParsedAndFormattedExactly(String text, long ms, String formatted) {
    assertThat(DurationText.parseMs(text)).isEqualTo(ms);
    assertThat(DurationText.format(ms)).isEqualTo(formatted);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "3", "1M", "1month", "1y", "1h30", "0.5ms", "-1d", "999999999999w"})
  void anythingElseIsRejected(String text) {
    assertThatThrownBy(() -> DurationText.parseMs(text)).hasMessageContaining("not a duration");
  }

  @Test
  void onlyMillisecondSettingsWithAUnitAreConverted() {
    assertThat(SettingText.parse("retention.ms", "3d")).isEqualTo("259200000");
    assertThat(SettingText.parse("retention.ms", "-1")).isEqualTo("-1");
    assertThatThrownBy(() -> SettingText.parse("retention.bytes", "3m"))
        .hasMessageContaining("not a size");
    assertThat(SettingText.parse("segment.bytes", "2MB")).isEqualTo("2000000");
    assertThat(SettingText.parse("segment.bytes", "1.5 GiB")).isEqualTo("1610612736");
  }

  @Test
  void aStartOffsetAcceptsDurationsAndTheConsolesTimes() {
    assertThat(StartOffset.parse("-1m30s", 100_000)).isEqualTo(new StartOffset.AtTime(10_000));
    assertThat(StartOffset.parse("1970-01-01 01:00:00.005 +01:00", 0))
        .isEqualTo(new StartOffset.AtTime(5));
  }
}
