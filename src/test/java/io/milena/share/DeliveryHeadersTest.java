package io.milena.share;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.config.group.ShareGroupConfig;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeliveryHeadersTest {

  private static final ShareGroupConfig ENABLED =
      EffectiveGroupConfig.of(
              Map.of(
                  "share.delay.enable", "true",
                  "share.expiry.enable", "true",
                  "share.order", "key"))
          .share();

  @ParameterizedTest
  @CsvSource({
    "other=1, 0, 0",
    "deliver-at=5000, 5000, 0",
    "deliver-at=1970-01-01T01:00:07+01:00, 7000, 0",
    "deliver-after-ms=500, 1500, 0",
    "deliver-at=5000 deliver-after-ms=500, 5000, 0",
    "deliver-at=1200 deliver-after-ms=500, 1500, 0",
    "expires-at=1 expires-at=9000, 0, 9000",
    "expires-at=0, 0, 1",
    "expires-at=9223372036854775807, 0, 9223372036854775807",
    "expires-at=1970-01-01T00:00:09, 0, 9000",
    "expires-at=1970-01-01T00:00:09+0000, 0, 9000",
    "expires-at=1970-01-01 00:00:09, 0, 9000",
    "expires-at=1970-01-01T01:00:09+01:00[Europe/Oslo], 0, 9000",
    "expires-at=1 __dlq.errors.cause=expired, 0, 0",
    "deliver-at=x __dlq.errors.cause=invalid-header expires-at=9, 0, 9"
  })
  void readsTimes(String headers, long dueAtMs, long expiresAtMs) {
    DeliveryTerms terms = terms(ENABLED, "k", headers);
    assertThat(terms).isEqualTo(new DeliveryTerms(terms.key(), dueAtMs, expiresAtMs, ""));
  }

  @ParameterizedTest
  @CsvSource({
    "deliver-at=tomorrow, deliver-at is invalid",
    "deliver-at=1769860800, seems to be in seconds",
    "expires-at=1769860800, seems to be in seconds",
    "deliver-after-ms=-1, deliver-after-ms is invalid",
    "expires-at=99999999999999999999, expires-at is invalid",
    "deliver-after-ms=999999999999, share.delay.max.ms",
    "deliver-at=9223372036854775807, share.delay.max.ms",
    "deliver-after-ms=60001, retention.ms"
  })
  void explainsInvalidHeaders(String headers, String problem) {
    assertThat(terms(ENABLED, "k", headers).problem()).contains(problem);
    assertThat(terms(ENABLED, "k", headers).key()).isEqualTo(terms(ENABLED, "k", "h=1").key());
  }

  @Test
  void delayOfARecordWithAnOldTimestampCountsFromNow() {
    long nowMs = Duration.ofDays(8).toMillis();
    Header[] headers = {
      new RecordHeader("deliver-at", Long.toString(nowMs + 4_000).getBytes(UTF_8))
    };

    assertThat(DeliveryHeaders.termsOf(ENABLED, null, headers, 0, 60_000, nowMs))
        .isEqualTo(new DeliveryTerms(0, nowMs + 4_000, 0, ""));
  }

  @ParameterizedTest
  @CsvSource({"9, 7, true", "7, 7, false", "9, -1, false"})
  void sixDayOldRecordFailsIfRetentionEndsBeforeItIsDue(
      int dueDay, int retentionDays, boolean fails) {
    long dayMs = Duration.ofDays(1).toMillis();
    Header[] headers = parse("deliver-at=" + dueDay * dayMs);

    assertThat(
            DeliveryHeaders.termsOf(
                    ENABLED, null, headers, 0, Math.max(-1, retentionDays * dayMs), 6 * dayMs)
                .problem())
        .matches(fails ? ".*retention.ms.*" : "");
  }

  @ParameterizedTest
  @CsvSource({
    "a=1 expires-at=1 __dlq.errors.cause=expired b=2, a=1 b=2",
    "deliver-at=x deliver-after-ms=1 __dlq.errors.cause=invalid-header expires-at=9, expires-at=9",
    "expires-at=9 __dlq.errors.cause=rejected, expires-at=9"
  })
  void disabledTimesAreRemovedWithTheirFailure(String headers, String kept) {
    assertThat(DeliveryHeaders.withoutEarlierFailure(parse(headers))).containsExactly(parse(kept));
  }

  @Test
  void relativeDelayRequiresTimestamp() {
    Header[] headers = {new RecordHeader("deliver-after-ms", new byte[] {'5'})};
    assertThat(DeliveryHeaders.termsOf(ENABLED, null, headers, -1, -1, 0).problem())
        .contains("no timestamp");
  }

  @Test
  void ignoresKeysAndHeadersByDefault() {
    assertThat(terms(EffectiveGroupConfig.DEFAULT.share(), "k", "deliver-at=x expires-at=1"))
        .isEqualTo(DeliveryTerms.NONE);
  }

  @Test
  void ordersOnlyRecordsWithTheSameKey() {
    assertThat(terms(ENABLED, "a", "h=1").key())
        .isNotZero()
        .isEqualTo(terms(ENABLED, "a", "h=2").key())
        .isNotEqualTo(terms(ENABLED, "b", "h=1").key());
    assertThat(DeliveryHeaders.termsOf(ENABLED, null, new Header[0], 0, -1, 0).key()).isZero();
  }

  private static DeliveryTerms terms(ShareGroupConfig config, String key, String headers) {
    return DeliveryHeaders.termsOf(config, UTF_8.encode(key), parse(headers), 1_000, 60_000, 1_000);
  }

  private static Header[] parse(String headers) {
    return Arrays.stream(headers.split(" (?!\\d)"))
        .map(each -> each.split("=", 2))
        .map(each -> new RecordHeader(each[0], each[1].getBytes(UTF_8)))
        .toArray(Header[]::new);
  }
}
