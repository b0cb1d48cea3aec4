package io.milena.link.copy;

import static java.util.Objects.requireNonNull;

import io.milena.common.Durations;
import io.milena.common.budget.HeapAccount;
import io.milena.common.budget.HeapPart;
import io.milena.link.CopyProgress;
import io.milena.link.LinkedTopic;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceLayout;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.PartitionImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicationQuota;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns the partitions of one link that this node leads to {@link BrokerTransfer}s, by direction
 * and by their leader in the source.
 */
public final class LinkCopier extends LinkThread {

  private static final Logger LOG = LoggerFactory.getLogger(LinkCopier.class);
  private static final long REFRESH_MS = 5_000;

  /** Limits the rate of Metadata requests, because every error of a partition wakes this thread. */
  private static final long REFRESH_MS_MIN = 100;

  /**
   * Kafka's default send buffer limits a connection to about 200 KB per round trip, so the
   * partitions of a broker are spread over several. A prime number spreads any regular assignment.
   */
  private static final int LANES_PER_BROKER_MAX = 7;

  /** A source with many brokers gets fewer lanes for each, which limits the number of threads. */
  private static final int LANES_MAX = 32;

  private record Route(Node broker, boolean returns, int lane) {}

  /** Identifies one copy of a replica. A promotion or a reversal starts another. */
  private record Copy(Replica replica, long sinceMs) {}

  final ReplicationQuota throttle = new ReplicationQuota(Durations.ofSeconds(1));
  private final Map<Route, BrokerTransfer> transfers = new HashMap<>();
  private final Map<Copy, CopyProgress> progress = new ConcurrentHashMap<>();
  private final HeapAccount heap;
  private long countedBytes;
  private long nextStepNanos;

  public LinkCopier(LocalBrokers local, Link link) {
    super(local, link);
    heap = local.node().memory().account(HeapPart.LINK_BUFFERS);
    nextStepNanos = local.node().clock().monotonicNanos();
    throttle.limit(link.bytesPerSecond(), nextStepNanos);
  }

  /**
   * Returns the progress of a replica, or null if this node does not lead it. This is thread-safe.
   */
  public @Nullable CopyProgress progress(Replica replica) {
    Mirror mirror = local.image().topics().links().mirrors().get(replica.topicId());
    return mirror == null ? null : progress.get(new Copy(replica, mirror.sinceMs()));
  }

  @Override
  protected long step() {
    long nowNanos = local.node().clock().monotonicNanos();
    if (nowNanos - nextStepNanos < 0) {
      return TimeUnit.NANOSECONDS.toMillis(nextStepNanos - nowNanos) + 1;
    }
    nextStepNanos = nowNanos + Durations.toNanos(REFRESH_MS_MIN);
    Map<Replica, LinkedTopic> led = ledReplicas();
    progress
        .keySet()
        .removeIf(copy ->
            !led.containsKey(copy.replica())
                || led.get(copy.replica()).mirror().sinceMs() != copy.sinceMs());
    boolean isComplete =
        !led.keySet().removeIf(replica -> replica.view().role() != ReplicaRole.LEADER);
    long pauseMs = isComplete ? REFRESH_MS : REFRESH_MS_MIN;
    led.forEach((replica, topic) ->
        progress.computeIfAbsent(
            new Copy(replica, topic.mirror().sinceMs()),
            _ -> new CopyProgress(estimateCompleteAtMs(replica, topic))));
    led.values().removeIf(topic -> !topic.state().fetches() && !topic.state().returns());
    Map<Route, List<LedPartition>> routes = new HashMap<>();
    if (!led.isEmpty()) {
      SourceLayout layout =
          source().layout(led.values().stream().map(LinkedTopic::name).distinct().toList());
      Map<String, LogConfig> configs = new HashMap<>();
      for (var entry : led.entrySet()) {
        LinkedTopic topic = entry.getValue();
        CopyProgress own =
            requireNonNull(progress.get(new Copy(entry.getKey(), topic.mirror().sinceMs())));
        try {
          if (topic.isRecreated(layout.topic(topic.name()).topicId())) {
            stopTopic(topic, "the topic was deleted and created again in the source");
            continue;
          }
          SourceLayout.Leader leader = layout.leader(entry.getKey().partition());
          LogConfig config =
              configs.computeIfAbsent(topic.name(), name -> LogConfig.of(local.settings(name)));
          routes
              .computeIfAbsent(
                  route(layout, topic, entry.getKey().partition()), _ -> new ArrayList<>())
              .add(new LedPartition(topic, entry.getKey(), config, leader.epoch(), own));
        } catch (KafkaException failure) {
          own.onProblem(String.valueOf(failure.getMessage()));
          pauseMs = Math.min(pauseMs, RETRY_MS);
        }
      }
    }
    assign(routes);
    return pauseMs;
  }

  private static Route route(SourceLayout layout, LinkedTopic topic, TopicPartition partition) {
    // A returning partition must never change its lane, because two writers could overlap.
    boolean returns = topic.state().returns();
    int lanes =
        returns ? 1 : Math.clamp(LANES_MAX / layout.brokers().size(), 1, LANES_PER_BROKER_MAX);
    return new Route(
        layout.leader(partition).broker(),
        returns,
        Math.floorMod(topic.name().hashCode() + partition.partition(), lanes));
  }

  private Map<Replica, LinkedTopic> ledReplicas() {
    MetadataImage image = local.image();
    Map<Replica, LinkedTopic> led = new LinkedHashMap<>();
    for (LinkedTopic topic : LinkedTopic.of(image, link.name())) {
      for (PartitionImage partition : topic.topic().partitions()) {
        Replica replica =
            local
                .node()
                .replicas()
                .find(topic.topic().id(), new TopicPartition(topic.name(), partition.partition()));
        if (replica != null
            && topic.state() != State.TRUNCATING
            && image.replicaSetOf(partition).leader() == local.node().nodeId()) {
          led.put(replica, topic);
        }
      }
    }
    return led;
  }

  /** A new leader does not know when its predecessor last reached the source. */
  private long estimateCompleteAtMs(Replica replica, LinkedTopic topic) {
    long sinceMs = topic.mirror().sinceMs();
    try {
      return topic.mirror().switchOffsets().isEmpty()
          ? replica
              .view()
              .log()
              .maxTimestamp(Long.MAX_VALUE)
              .map(LogView.TimestampedOffset::timestampMs)
              .filter(ms -> ms <= local.nowMs())
              .orElse(0L)
          : sinceMs;
    } catch (IOException unreadable) {
      return 0;
    }
  }

  private void assign(Map<Route, List<LedPartition>> routes) {
    transfers.forEach((route, transfer) -> {
      if (!routes.containsKey(route)) {
        transfer.stop();
      }
    });
    transfers.keySet().retainAll(routes.keySet());
    // All links together buffer at most their part of the heap, and one round of all transfers
    // takes at most half a second of the throttle.
    long heapBytes =
        heap.capacityBytes() / Math.max(1, local.image().topics().links().byName().size());
    long allBytes = routes.isEmpty() ? 0 : Math.min(heapBytes, link.bytesPerSecond() / 2);
    heap.add(allBytes - countedBytes);
    countedBytes = allBytes;
    long bufferBytes = allBytes / Math.max(1, routes.size()) + 1;
    routes.forEach((route, partitions) ->
        transfers.computeIfAbsent(route, this::startTransfer).assign(partitions, bufferBytes));
  }

  private BrokerTransfer startTransfer(Route route) {
    BrokerTransfer transfer =
        route.returns()
            ? new ReturnWriter(this, route.broker())
            : new MirrorFetcher(this, route.broker());
    transfer.start(
        (route.returns() ? "return-" : "fetch-") + route.broker().id() + "-" + route.lane());
    return transfer;
  }

  /** Records that a topic cannot be copied any further, unless its state has changed meanwhile. */
  void stopTopic(LinkedTopic topic, String reason) {
    if (topic.mirror().equals(local.image().topics().mirror(topic.name()))) {
      local.change(
          List.of(topic),
          _ -> topic.mirror().in(topic.state().returns() ? State.PROMOTED : State.STOPPED, reason));
      LOG.error(
          "The {} has stopped copying {}: {}. See docs/operations/cluster-link.md",
          link,
          topic.name(),
          reason);
    }
  }

  @Override
  protected void onProblem(String problem) {
    progress.values().forEach(each -> each.onProblem(problem));
  }

  @Override
  protected void onStopped() {
    transfers.values().forEach(LinkThread::stop);
    heap.add(-countedBytes);
    countedBytes = 0;
  }
}
