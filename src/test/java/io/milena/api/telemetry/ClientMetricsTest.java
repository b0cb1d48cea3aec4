package io.milena.api.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Gauge;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import org.junit.jupiter.api.Test;

/** Tests the limits on the metrics that clients push. */
class ClientMetricsTest {

  private static final int INTERVAL_MS = 30_000;
  private static final ClientSample SAMPLE = new ClientSample("m", false, Map.of(), 1);

  private long nowMs;

  private final ClientMetrics store =
      new ClientMetrics(
          new Clock() {
            @Override
            public long wallClockMs() {
              return nowMs;
            }

            @Override
            public long monotonicNanos() {
              return TimeUnit.MILLISECONDS.toNanos(nowMs);
            }
          });

  private static ClientInstance client(int number) {
    return new ClientInstance(new Uuid(1, number), "user", "client");
  }

  private void push(int client, int samples) {
    store.put(
        client(client),
        7,
        INTERVAL_MS,
        new ClientSample.Push(Collections.nCopies(samples, SAMPLE), 0));
  }

  @Test
  void aFullStoreDropsAndCountsSamplesUntilClientsExpire() {
    for (int client = 0; client < 11; client++) {
      push(client, 999);
    }
    assertThat(store.samples()).hasSize(10);
    assertThat(store.dropped()).isEqualTo(999);

    nowMs += 2 * INTERVAL_MS;
    push(0, 999);
    assertThat(store.dropped()).isEqualTo(999);

    nowMs += INTERVAL_MS;
    push(10, 999);
    assertThat(store.samples()).containsOnlyKeys(client(0), client(10));
    assertThat(store.dropped()).isEqualTo(999);
  }

  @Test
  void aClientMustWaitBetweenPushesOfOneSubscription() {
    push(1, 1);

    assertThat(store.isEarly(client(1), 7, INTERVAL_MS)).isTrue();
    assertThat(store.isEarly(client(1), 8, INTERVAL_MS)).isFalse();
    nowMs += INTERVAL_MS;
    assertThat(store.isEarly(client(1), 7, INTERVAL_MS)).isFalse();
  }

  @Test
  void decodingKeepsOnlyRequestedSamplesWithinTheLimits() throws IOException {
    ScopeMetrics.Builder metrics =
        ScopeMetrics.newBuilder()
            .addMetrics(gauge("other", "t"))
            .addMetrics(gauge("wanted.large", "t".repeat(1_000)))
            .addMetrics(gauge("wanted.first", "t"))
            .addMetrics(gauge("wanted.second", "t"));
    byte[] payload =
        MetricsData.newBuilder()
            .addResourceMetrics(ResourceMetrics.newBuilder().addScopeMetrics(metrics))
            .build()
            .toByteArray();

    assertThat(ClientSample.decode(payload, name -> name.startsWith("wanted."), 1))
        .isEqualTo(
            new ClientSample.Push(
                List.of(new ClientSample("wanted.first", false, Map.of("topic", "t"), 5)), 2));
    assertThatThrownBy(() -> ClientSample.decode(new byte[] {10, 9}, _ -> true, 1))
        .isInstanceOf(IOException.class);
  }

  private static Metric gauge(String name, String topic) {
    KeyValue.Builder label =
        KeyValue.newBuilder().setKey("topic").setValue(AnyValue.newBuilder().setStringValue(topic));
    return Metric.newBuilder()
        .setName(name)
        .setGauge(
            Gauge.newBuilder()
                .addDataPoints(NumberDataPoint.newBuilder().setAsInt(5).addAttributes(label)))
        .build();
  }
}
