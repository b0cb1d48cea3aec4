package io.milena.broker.monitor.jmx;

import io.milena.broker.monitor.TopicTraffic;
import io.milena.broker.monitor.TopicTraffic.Measure;
import io.milena.broker.monitor.jmx.MetricBean.Shape;
import io.milena.broker.monitor.metrics.BrokerMetrics;
import io.milena.broker.monitor.metrics.BrokerSnapshot;
import io.milena.broker.monitor.metrics.DiskIo;
import io.milena.broker.monitor.metrics.PartitionIsr;
import io.milena.common.BuildInfo;
import io.milena.common.Clock;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.network.LoopReport;
import io.milena.network.NetworkMetrics;
import io.milena.network.NetworkMetrics.Latency;
import io.milena.replication.Replica;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Defines the MBeans of a broker under Kafka's names. Exporters match the keys of a name in the
 * order in which they were written, so that order must also be Kafka's.
 */
final class KafkaBeans {

  /** Receives the beans that currently exist. */
  @FunctionalInterface
  interface Sink {
    /** Adds a bean, and calls the factory only if there is no bean for this name and source yet. */
    void add(String name, Object source, Supplier<MetricBean> factory);
  }

  private static final String REPLICA_MANAGER = "kafka.server:type=ReplicaManager,name=";
  private static final String CONTROLLER = "kafka.controller:type=KafkaController,name=";
  private static final String TOPICS = "kafka.server:type=BrokerTopicMetrics,name=";
  private static final String REQUESTS = "kafka.network:type=RequestMetrics,name=";
  private static final String PURGATORY =
      "kafka.server:type=DelayedOperationPurgatory,name=PurgatorySize,delayedOperation=";
  private static final String SESSIONS = "kafka.server:type=FetchSessionCache,name=";
  private static final String SERVER = "kafka.server:type=KafkaServer,name=";

  private static final Shape<Supplier<LoopReport.Listener>> PROCESSOR =
      new Shape<Supplier<LoopReport.Listener>>()
          .with("connection-count", Double.class, listener -> (double) listener.get().connections())
          .with(
              "failed-authentication-total",
              Double.class,
              listener -> (double) listener.get().failedAuthentications())
          .with(
              "failed-reauthentication-total",
              Double.class,
              listener -> (double) listener.get().failedReauthentications())
          .with(
              "expired-connections-killed-count",
              Double.class,
              listener -> (double) listener.get().expiredSessions());

  private static final Shape<Uuid> CLUSTER_ID =
      new Shape<Uuid>().with("Value", String.class, Uuid::toString);

  private record AppInfo(BuildInfo build, long startTimeMs) {}

  private static final Shape<AppInfo> APP_INFO =
      new Shape<AppInfo>()
          .with("Version", String.class, info -> info.build().version().orElse("unknown"))
          .with("CommitId", String.class, info -> info.build().commit().orElse("unknown"))
          .with("StartTimeMs", Long.class, AppInfo::startTimeMs);

  private final BrokerMetrics.Sources sources;
  private final Supplier<BrokerSnapshot> now;
  private final Clock clock;
  private final Sink sink;

  /**
   * Creates the definitions.
   *
   * @param now supplies the figures whenever an attribute is read
   */
  KafkaBeans(BrokerMetrics.Sources sources, Supplier<BrokerSnapshot> now, Clock clock, Sink sink) {
    this.sources = sources;
    this.now = now;
    this.clock = clock;
    this.sink = sink;
  }

  /** Passes every bean to the sink: first those of the node, then of topics, then of partitions. */
  void list(Consumer<FeatureBeans> features) {
    features.accept(
        new FeatureBeans() {
          @Override
          public void gauge(String name, LongSupplier value) {
            sink.add(name, now, () -> MetricBean.gauge(value));
          }

          @Override
          public void meter(String name, LongSupplier count) {
            KafkaBeans.this.meter(name, now, count);
          }
        });
    identity();
    replication();
    controller();
    network();
    requests();
    storage();
    topics();
    sources.replicas().all().forEach(this::partition);
  }

  /** Datadog's check tags every metric with the cluster ID. */
  private void identity() {
    sources
        .metadata()
        .image()
        .clusterId()
        .ifPresent(id -> sink.add(SERVER + "ClusterId", id, () -> CLUSTER_ID.bean(id)));
    sink.add(
        "kafka.server:type=app-info,id=" + sources.node().nodeId(),
        now,
        () -> APP_INFO.bean(new AppInfo(BuildInfo.current(), clock.wallClockMs())));
  }

  private void replication() {
    gauge(
        REPLICA_MANAGER + "UnderReplicatedPartitions",
        of -> of.countLed(PartitionIsr::isUnderReplicated));
    gauge(
        REPLICA_MANAGER + "UnderMinIsrPartitionCount",
        of -> of.countLed(PartitionIsr::isUnderMinIsr));
    gauge(REPLICA_MANAGER + "AtMinIsrPartitionCount", of -> of.countLed(PartitionIsr::isAtMinIsr));
    gauge(
        REPLICA_MANAGER + "ReassigningPartitions", of -> of.countLed(PartitionIsr::isReassigning));
    gauge(REPLICA_MANAGER + "LeaderCount", of -> of.led().size());
    gauge(REPLICA_MANAGER + "PartitionCount", BrokerSnapshot::replicas);
    gauge(REPLICA_MANAGER + "OfflineReplicaCount", BrokerSnapshot::offlineReplicas);
    meter(REPLICA_MANAGER + "IsrShrinksPerSec", of -> of.events().isrShrinks());
    meter(REPLICA_MANAGER + "IsrExpandsPerSec", of -> of.events().isrExpands());
    gauge(
        "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica",
        BrokerSnapshot::followerLagMax);
  }

  private void controller() {
    controllerGauge("ActiveControllerCount", _ -> 1);
    controllerGauge(
        "OfflinePartitionsCount",
        of -> of.countPartitions(set -> set.leader() == ReplicaSetImage.NO_LEADER));
    controllerGauge("GlobalPartitionCount", of -> of.countPartitions(_ -> true));
    controllerGauge("GlobalTopicCount", of -> of.image().topicsByName().size());
    controllerGauge(
        "ActiveBrokerCount",
        of -> of.image().nodes().values().stream().filter(node -> !node.fenced()).count());
    controllerGauge(
        "FencedBrokerCount",
        of -> of.image().nodes().values().stream().filter(NodeImage::fenced).count());
    gauge(CONTROLLER + "TimedOutBrokerHeartbeatCount", _ -> sources.membership().sessionTimeouts());
    gauge(CONTROLLER + "NewActiveControllersCount", _ -> sources.membership().elections());
    meter(
        "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec",
        of -> of.events().uncleanElections());
  }

  /**
   * Only the active controller reports a cluster-wide figure, because dashboards add up all nodes.
   */
  private void controllerGauge(String name, ToLongFunction<BrokerSnapshot> figure) {
    gauge(CONTROLLER + name, of -> of.isActiveController() ? figure.applyAsLong(of) : 0);
  }

  /** The event loops also handle the requests, so there is one idle time and no request queue. */
  private void network() {
    sink.add(
        "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent",
        now,
        () -> idleTime().ratioBean());
    sink.add(
        "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent",
        now,
        () -> idleTime().bean());
    gauge("kafka.network:type=RequestChannel,name=RequestQueueSize", _ -> 0);
    gauge(
        "kafka.network:type=SocketServer,name=ExpiredConnectionsKilledCount",
        of -> of.sumOfLoops(LoopReport::expiredSessions));
    gauge(PURGATORY + "Produce", of -> of.sumOfLoops(LoopReport::waitingProduces));
    gauge(PURGATORY + "Fetch", of -> of.sumOfLoops(LoopReport::waitingFetches));
    gauge(SESSIONS + "NumIncrementalFetchSessions", BrokerSnapshot::fetchSessions);
    meter(
        SESSIONS + "IncrementalFetchSessionEvictionsPerSec", BrokerSnapshot::fetchSessionEvictions);
    List<LoopReport> loops = now.get().loops();
    for (int loop = 0; loop < loops.size(); loop++) {
      for (String listener : loops.get(loop).listeners().keySet()) {
        processor(listener, loop);
      }
    }
  }

  private Meter idleTime() {
    return new Meter(() -> now.get().idleNanos(), TimeUnit.NANOSECONDS, clock.monotonicNanos());
  }

  private void processor(String listener, int loop) {
    sink.add(
        "kafka.server:type=socket-server-metrics,listener=%s,networkProcessor=%d"
            .formatted(listener, loop),
        now,
        () ->
            PROCESSOR.bean(() ->
                Objects.requireNonNull(now.get().loops().get(loop).listeners().get(listener))));
  }

  /**
   * Kafka registers the histograms of all APIs at startup, and a counter with its first request.
   */
  private void requests() {
    Map<ApiKeys, List<Long>> started = now.get().network().requestsByVersion();
    Set<ApiKeys> apis = EnumSet.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.METADATA);
    apis.addAll(started.keySet());
    for (ApiKeys api : apis) {
      String request = api == ApiKeys.FETCH ? "FetchConsumer" : api.name;
      totalTime(request, of -> of.latencies().getOrDefault(api, Latency.NONE));
      List<Long> counts = started.getOrDefault(api, List.of());
      IntStream.range(0, counts.size())
          .filter(version -> counts.get(version) > 0)
          .forEach(version ->
              requestRate(
                  request,
                  version,
                  of -> Objects.requireNonNull(of.requestsByVersion().get(api)).get(version)));
    }
    // Followers use their own protocol, which is reported as the latest version of Fetch.
    totalTime("FetchFollower", NetworkMetrics.Snapshot::followerFetches);
    requestRate("FetchFollower", ApiKeys.FETCH.latestVersion(), of -> of.followerFetches().count());
  }

  private void totalTime(String request, Function<NetworkMetrics.Snapshot, Latency> latency) {
    sink.add(
        REQUESTS + "TotalTimeMs,request=" + request,
        now,
        () ->
            RecentLatencies.bean(() -> latency.apply(now.get().network()), clock.monotonicNanos()));
  }

  private void requestRate(
      String request, int version, ToLongFunction<NetworkMetrics.Snapshot> count) {
    meter(
        REQUESTS + "RequestsPerSec,request=" + request + ",version=" + version,
        of -> count.applyAsLong(of.network()));
  }

  private void storage() {
    gauge(
        "kafka.log:type=LogManager,name=OfflineLogDirectoryCount",
        BrokerSnapshot::offlineDirectories);
    meter("kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs", BrokerSnapshot::logFlushes);
    if (now.get().diskIo().isPresent()) {
      gauge(SERVER + "linux-disk-read-bytes", of -> of.diskIo().map(DiskIo::readBytes).orElse(-1L));
      gauge(
          SERVER + "linux-disk-write-bytes",
          of -> of.diskIo().map(DiskIo::writtenBytes).orElse(-1L));
    }
  }

  private void topics() {
    TopicTraffic traffic = sources.traffic();
    for (Measure measure : Measure.values()) {
      meter(TOPICS + nameOf(measure), traffic, () -> traffic.total(measure));
    }
    traffic
        .byTopic()
        .forEach((topic, counters) -> {
          for (Measure measure : Measure.values()) {
            meter(
                TOPICS + nameOf(measure) + ",topic=" + topic,
                counters,
                () -> counters.get(measure));
          }
        });
  }

  private static String nameOf(Measure measure) {
    return switch (measure) {
      case RECORDS_IN -> "MessagesInPerSec";
      case BYTES_IN -> "BytesInPerSec";
      case BYTES_OUT -> "BytesOutPerSec";
      case BYTES_REJECTED -> "BytesRejectedPerSec";
      case PRODUCES -> "TotalProduceRequestsPerSec";
      case FAILED_PRODUCES -> "FailedProduceRequestsPerSec";
      case FETCHES -> "TotalFetchRequestsPerSec";
      case FAILED_FETCHES -> "FailedFetchRequestsPerSec";
    };
  }

  private void partition(Replica replica) {
    String keys =
        ",topic=" + replica.partition().topic() + ",partition=" + replica.partition().partition();
    sink.add(
        "kafka.log:type=Log,name=Size" + keys,
        replica,
        () -> MetricBean.gauge(() -> replica.view().log().sizeBytes()));
    sink.add(
        "kafka.log:type=Log,name=LogEndOffset" + keys,
        replica,
        () -> MetricBean.gauge(() -> replica.view().log().logEndOffset()));
    leaderGauge("UnderMinIsr" + keys, replica, isr -> isr.isUnderMinIsr() ? 1 : 0);
    leaderGauge("AtMinIsr" + keys, replica, isr -> isr.isAtMinIsr() ? 1 : 0);
    leaderGauge("ReplicasCount" + keys, replica, PartitionIsr::replicas);
  }

  /** As in Kafka, a follower has the bean too, and reports 0. */
  private void leaderGauge(String name, Replica replica, ToLongFunction<PartitionIsr> figure) {
    gauge(
        "kafka.cluster:type=Partition,name=" + name,
        of -> {
          PartitionIsr isr = of.led().get(replica.partition());
          return isr == null ? 0 : figure.applyAsLong(isr);
        },
        replica);
  }

  private void gauge(String name, ToLongFunction<BrokerSnapshot> figure) {
    gauge(name, figure, now);
  }

  private void gauge(String name, ToLongFunction<BrokerSnapshot> figure, Object source) {
    sink.add(name, source, () -> MetricBean.gauge(() -> figure.applyAsLong(now.get())));
  }

  private void meter(String name, ToLongFunction<BrokerSnapshot> count) {
    meter(name, now, () -> count.applyAsLong(now.get()));
  }

  private void meter(String name, Object source, LongSupplier count) {
    sink.add(name, source, () -> new Meter(count, TimeUnit.SECONDS, clock.monotonicNanos()).bean());
  }
}
