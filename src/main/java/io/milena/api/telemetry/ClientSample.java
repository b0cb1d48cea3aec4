package io.milena.api.telemetry;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.jspecify.annotations.Nullable;

/**
 * One value that a client has pushed.
 *
 * @param name the OpenTelemetry name, such as {@code org.apache.kafka.producer.record.send.total}
 * @param isCounter whether the value is a monotonic sum since the client started
 * @param labels the attributes of the data point and of the client's resource
 */
public record ClientSample(
    String name, boolean isCounter, Map<String, String> labels, double value) {

  private static final int LABELS_MAX = 12;

  /** The limit for the total length of a sample's name and labels. */
  private static final int LENGTH_MAX = 640;

  /**
   * The usable samples of a push.
   *
   * @param dropped the number of values that were too large or too many, or were neither a gauge
   *     nor a cumulative sum
   */
  record Push(List<ClientSample> samples, int dropped) {}

  /**
   * Decodes an OTLP {@code MetricsData} message.
   *
   * @param isRequested selects metrics by name; the others are ignored
   * @throws IOException if the message is malformed
   */
  static Push decode(byte[] payload, Predicate<String> isRequested, int samplesMax)
      throws IOException {
    List<ClientSample> samples = new ArrayList<>();
    int dropped = 0;
    for (ResourceMetrics resource : MetricsData.parseFrom(payload).getResourceMetricsList()) {
      List<Metric> metrics =
          resource.getScopeMetricsList().stream()
              .flatMap(scope -> scope.getMetricsList().stream())
              .filter(metric -> isRequested.test(metric.getName()))
              .toList();
      for (Metric metric : metrics) {
        List<NumberDataPoint> points = pointsOf(metric);
        dropped += points.isEmpty() ? 1 : 0;
        for (NumberDataPoint point : points) {
          ClientSample sample =
              samples.size() < samplesMax
                  ? of(metric, point, resource.getResource().getAttributesList())
                  : null;
          if (sample == null) {
            dropped++;
          } else {
            samples.add(sample);
          }
        }
      }
    }
    return new Push(List.copyOf(samples), dropped);
  }

  private static List<NumberDataPoint> pointsOf(Metric metric) {
    boolean isCumulativeSum =
        metric.getSum().getAggregationTemporality()
            == AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE;
    return isCumulativeSum
        ? metric.getSum().getDataPointsList()
        : metric.getGauge().getDataPointsList();
  }

  /** Returns null if the sample is too large, or is a counter with a negative value. */
  private static @Nullable ClientSample of(
      Metric metric, NumberDataPoint point, List<KeyValue> ofResource) {
    if (ofResource.size() + point.getAttributesCount() > LABELS_MAX) {
      return null;
    }
    Map<String, String> labels = new HashMap<>();
    int length = metric.getName().length();
    for (List<KeyValue> attributes : List.of(ofResource, point.getAttributesList())) {
      for (KeyValue attribute : attributes) {
        AnyValue value = attribute.getValue();
        String text =
            value.hasIntValue() ? Long.toString(value.getIntValue()) : value.getStringValue();
        labels.put(attribute.getKey(), text);
        length += attribute.getKey().length() + text.length();
      }
    }
    boolean isCounter = metric.getSum().getIsMonotonic();
    double value = point.hasAsInt() ? (double) point.getAsInt() : point.getAsDouble();
    return length > LENGTH_MAX || (isCounter && value < 0)
        ? null
        : new ClientSample(metric.getName(), isCounter, Map.copyOf(labels), value);
  }
}
