package kafka.server;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.Meter;
import com.yammer.metrics.core.Metric;
import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import io.milena.conformance.NodeHandle;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** Puts a node's counters into the registries from which the tests read them. */
final class NodeMetrics {

  private NodeMetrics() {}

  /** Starts counting the failures of SASL sessions. A reused node may have had some before. */
  static Metrics ofSessions(NodeHandle node) {
    Metrics metrics = new Metrics();
    long expiredBefore = node.expiredSessions();
    long failedBefore = node.failedReauthentications();
    Measurable expired = (_, _) -> node.expiredSessions() - expiredBefore;
    Measurable failed = (_, _) -> node.failedReauthentications() - failedBefore;
    registerGauge(() -> node.expiredSessions() - expiredBefore);
    metrics.addMetric(metrics.metricName("expired-connections-killed-count", ""), expired);
    metrics.addMetric(metrics.metricName("failed-reauthentication-total", ""), failed);
    return metrics;
  }

  /** As with Kafka's brokers, the JVM has this gauge for only one of its nodes. */
  private static void registerGauge(LongSupplier expired) {
    var name = new MetricName("kafka.network", "SocketServer", "ExpiredConnectionsKilledCount");
    var gauge =
        new Gauge<Double>() {
          @Override
          public Double value() {
            return (double) expired.getAsLong();
          }
        };
    KafkaYammerMetrics.defaultRegistry().removeMetric(name);
    KafkaYammerMetrics.defaultRegistry().newGauge(name, gauge);
  }

  static void registerUncleanElections(LongSupplier count) {
    var name =
        new MetricName("kafka.controller", "ControllerStats", "UncleanLeaderElectionsPerSec");
    Meter meter =
        Fakes.fake(
            Meter.class,
            Map.of("count", _ -> count.getAsLong(), "stop", _ -> null, "processWith", _ -> null));
    KafkaYammerMetrics.defaultRegistry().removeMetric(name);
    try {
      var add = MetricsRegistry.class.getDeclaredMethod("getOrAdd", MetricName.class, Metric.class);
      add.setAccessible(true);
      add.invoke(KafkaYammerMetrics.defaultRegistry(), name, meter);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
