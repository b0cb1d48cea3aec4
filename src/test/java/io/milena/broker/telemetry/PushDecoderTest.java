package io.milena.broker.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Installation;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.shaded.com.google.protobuf.CodedOutputStream;
import org.apache.kafka.shaded.com.google.protobuf.WireFormat;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Gauge;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Sum;
import org.apache.kafka.shaded.io.opentelemetry.proto.resource.v1.Resource;
import org.junit.jupiter.api.Test;

class PushDecoderTest {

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

    assertThat(PushDecoder.decode(payload, name -> name.startsWith("wanted."), 1))
        .isEqualTo(
            new ClientSample.Push(
                List.of(new ClientSample("wanted.first", false, Map.of("topic", "t"), 5)), 2));
    assertThatThrownBy(() -> PushDecoder.decode(new byte[] {10, 9}, _ -> true, 1))
        .isInstanceOf(IOException.class);
  }

  @Test
  void cumulativeSumIsCounterWithLabelsOfResourceAndDeltaSumIsDropped() throws IOException {
    Sum.Builder sum =
        Sum.newBuilder()
            .setIsMonotonic(true)
            .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE)
            .addDataPoints(NumberDataPoint.newBuilder().setAsDouble(1.5));
    ScopeMetrics.Builder metrics =
        ScopeMetrics.newBuilder().addMetrics(Metric.newBuilder().setName("total").setSum(sum));
    sum.setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA);
    metrics.addMetrics(Metric.newBuilder().setName("delta").setSum(sum));
    KeyValue.Builder node =
        KeyValue.newBuilder().setKey("node").setValue(AnyValue.newBuilder().setIntValue(3));
    byte[] payload =
        MetricsData.newBuilder()
            .addResourceMetrics(
                ResourceMetrics.newBuilder()
                    .setResource(Resource.newBuilder().addAttributes(node))
                    .addScopeMetrics(metrics))
            .build()
            .toByteArray();

    assertThat(PushDecoder.decode(payload, _ -> true, 10))
        .isEqualTo(
            new ClientSample.Push(
                List.of(new ClientSample("total", true, Map.of("node", "3"), 1.5)), 1));
  }

  @Test
  void deeplyNestedGroupsAreRejected() {
    byte[] payload = new byte[1 << 20];
    Arrays.fill(payload, (byte) (9 << 3 | WireFormat.WIRETYPE_START_GROUP));

    assertThatThrownBy(() -> PushDecoder.decode(payload, _ -> true, 1))
        .isInstanceOf(IOException.class);
  }

  @Test
  void pushesOfManyEmptyMessagesFitInSmallHeap() throws Exception {
    Process process =
        new ProcessBuilder(
                Installation.java().toString(),
                "-Xmx16m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPathOf(HostilePushes.class, PushDecoder.class, MetricsData.class),
                HostilePushes.class.getName())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
  }

  /** The indexes of all jars on the class path of the tests would fill a small heap. */
  private static String classPathOf(Class<?>... classes) {
    return Stream.of(classes)
        .map(type -> type.getProtectionDomain().getCodeSource().getLocation().getPath())
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** Decodes pushes of 1 MiB that repeat an empty message at each level of the format. */
  static final class HostilePushes {

    /** The field numbers that lead to the repeated message. */
    private static final int[][] PATHS = {
      {1}, // resource metrics
      {1, 1, 1}, // attributes of a resource
      {1, 2}, // scopes
      {1, 2, 2}, // metrics
      {1, 2, 2, 5, 1}, // data points of a gauge
      {1, 2, 2, 5, 1, 7}, // attributes of a data point
      {1, 2, 2, 9, 1} // data points of a histogram
    };

    public static void main(String[] arguments) throws IOException {
      for (int[] path : PATHS) {
        byte[] empty = field(path[path.length - 1], new byte[0]);
        byte[] payload = new byte[1 << 20];
        for (int i = 0; i < payload.length; i++) {
          payload[i] = empty[i % empty.length];
        }
        for (int level = path.length - 2; level >= 0; level--) {
          payload = field(path[level], payload);
        }
        var _ = PushDecoder.decode(payload, _ -> true, ClientMetrics.SAMPLES_PER_CLIENT_MAX);
      }
    }

    private static byte[] field(int number, byte[] value) throws IOException {
      byte[] encoded = new byte[CodedOutputStream.computeByteArraySize(number, value)];
      CodedOutputStream.newInstance(encoded).writeByteArray(number, value);
      return encoded;
    }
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
