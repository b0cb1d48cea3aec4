package io.milena.http.metrics;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.util.ByteString;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.milena.broker.monitor.metrics.BrokerMetrics;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.common.budget.HeapPart;
import io.milena.common.budget.NodeMemory;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.RequestMeter;
import io.milena.http.group.Groups;
import io.milena.http.transport.HttpTraffic;
import io.milena.http.transport.ResponseMemory;
import io.milena.network.NetworkMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Serves {@code GET /metrics}. Micrometer maintains the process and HTTP metrics. Node and
 * partition metrics are read from the published views during a scrape, and cost nothing otherwise.
 */
public final class NodeMetrics implements RequestMeter {

  private static final String OPENMETRICS = "application/openmetrics-text";

  /** The buckets of the Kafka listeners, so that the two can be compared. */
  private static final Duration[] LATENCY_BOUNDS =
      NetworkMetrics.LATENCY_BOUNDS_SECONDS.stream()
          .map(seconds -> Duration.ofNanos(Math.round(seconds * 1e9)))
          .toArray(Duration[]::new);

  /** Strong references to the measured objects, which Micrometer only references weakly. */
  private final List<Object> retained = new CopyOnWriteArrayList<>();

  private final List<RefreshedCollector> refreshed = new CopyOnWriteArrayList<>();

  private final GroupLags lags;
  private final QuorumCollector quorum;
  private final BrokerMetrics broker;
  private final NodeMemory memory;
  private final AtomicLong omittedSeries = new AtomicLong();

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  private final Meter.MeterProvider<Timer> responseTimes =
      Timer.builder("milena.http.requests")
          .description("Time from an HTTP request to the start of its response")
          .serviceLevelObjectives(LATENCY_BOUNDS)
          .withRegistry(registry);

  // JvmGcMetrics is never closed, because it is needed for the lifetime of the process.
  @SuppressWarnings("resource")
  public NodeMetrics(HttpNode node, KafkaApis apis, Groups groups) {

    lags = new GroupLags(node, groups);
    quorum = new QuorumCollector(node, apis);
    broker = node.broker();
    memory = node.memory();
    Gauge.builder("milena.metrics.omitted.series", omittedSeries, AtomicLong::get)
        .description("Series that the previous scrape omitted because the heap is too small")
        .register(registry);
    Gauge.builder("milena.heap.state.bytes", memory, NodeMemory::claimedBytes)
        .description("Estimated heap of the retained state, including the room for a failover")
        .register(registry);
    Gauge.builder("milena.heap.state.max.bytes", memory, it -> it.plan().admittedStateBytes())
        .description("Retained state above which new partitions, groups and producers are rejected")
        .register(registry);
    new JvmMemoryMetrics().bindTo(registry);
    new JvmGcMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ClassLoaderMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
    registry.getPrometheusRegistry().register(new NetworkCollector(node));
    registry.getPrometheusRegistry().register(new PartitionCollector(node));
    registry.getPrometheusRegistry().register(new ClusterCollector(node));
    registry.getPrometheusRegistry().register(new GroupCollector(node));

    registry.getPrometheusRegistry().register(new BrokerCollector(broker));
    registry.getPrometheusRegistry().register(new ClientCollector(node.clientMetrics()));
    registry.getPrometheusRegistry().register(new ReplicationCollector(broker.sources()));
    registry.getPrometheusRegistry().register(lags);

    registry.getPrometheusRegistry().register(quorum);
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint(
            "GET",
            "/metrics",
            exchange -> {
              exchange.client().requireOnCluster(AclOperation.DESCRIBE);
              boolean open =
                  exchange
                      .header("Accept")
                      .filter(accept -> accept.contains(OPENMETRICS))
                      .isPresent();
              String type =
                  open
                      ? OPENMETRICS + "; version=1.0.0; charset=utf-8"
                      : "text/plain; version=0.0.4; charset=utf-8";
              return lags.refresh()
                  .thenCombine(refreshFeatures(), (_, _) -> null)
                  .thenCombine(
                      broker.refresh().thenCombine(quorum.refresh(), (_, _) -> null),
                      (_, _) -> scrape(exchange, type));
            }));
  }

  /** Adds the collector of a feature. */
  public void register(MultiCollector collector) {
    registry.getPrometheusRegistry().register(collector);
    if (collector instanceof RefreshedCollector each) {
      refreshed.add(each);
    }
  }

  private CompletableFuture<Void> refreshFeatures() {
    return CompletableFuture.allOf(
        refreshed.stream()
            .map(each -> each.refresh().toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  /** Scrapes run one at a time, because each may use all the memory that is available. */
  private synchronized HttpResponse scrape(Exchange exchange, String type) {
    String tenant = exchange.client().tenant();
    ScrapeBudget budget = new ScrapeBudget(memory.budget(HeapPart.HTTP_RESPONSES).headroom(tenant));
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      ScopedValue.where(ScrapeBudget.CURRENT, budget)
          .call(() -> {
            registry.scrape(text, type);
            return text;
          });
    } catch (IOException impossibleInMemory) {
      throw new UncheckedIOException(impossibleInMemory);
    }
    omittedSeries.set(budget.omittedSeries() + lags.omittedPartitions());
    exchange.socket().holdUntilSent(ResponseMemory.ofRequest(memory, tenant), text.size());
    return HttpResponse.create()
        .withEntity(
            HttpEntities.create(
                ContentTypes.parse(type), ByteString.fromArrayUnsafe(text.toByteArray())));
  }

  /** Registers the metrics for open connections and their traffic. */
  public void connections(IntSupplier open, HttpTraffic traffic) {
    retained.add(open);
    retained.add(traffic);
    Gauge.builder("milena.http.connections", open, IntSupplier::getAsInt)
        .description("HTTP connections that are open")
        .register(registry);
    FunctionCounter.builder("milena.http.received.bytes", traffic, HttpTraffic::received)
        .description("Bytes received by the HTTP port")
        .register(registry);
    FunctionCounter.builder("milena.http.sent.bytes", traffic, HttpTraffic::sent)
        .description("Bytes sent by the HTTP port, including segment files")
        .register(registry);
  }

  /** Registers the metrics for open streams and the records that they send. */
  public void streams(IntSupplier open, LongSupplier records) {
    retained.add(open);
    retained.add(records);
    Gauge.builder("milena.http.streams", open, IntSupplier::getAsInt)
        .description("Streams that are open")
        .register(registry);
    FunctionCounter.builder("milena.http.stream.records", records, LongSupplier::getAsLong)
        .description("Records that streams have sent")
        .register(registry);
  }

  @Override
  public void recordResponse(String method, String pattern, int status, long elapsedNanos) {
    responseTimes
        .withTags("method", method, "resource", pattern, "status", Integer.toString(status))
        .record(elapsedNanos, TimeUnit.NANOSECONDS);
  }

  /** Returns the latest reports of the share groups that this node coordinates, by group ID. */
  public Map<String, ShareGroupReport> shareGroups() {
    return lags.shareGroups();
  }

  /** Returns the registry, for registering additional metrics. */
  public PrometheusMeterRegistry registry() {
    return registry;
  }
}
