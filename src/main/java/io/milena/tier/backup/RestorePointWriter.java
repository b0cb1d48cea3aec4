package io.milena.tier.backup;

import io.milena.common.Durations;
import io.milena.metadata.SafeDefaults;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.backup.CutParticipant.CutPartition;
import io.milena.tier.backup.CutParticipant.Phase;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.DamagedObjectException;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Leads one attempt to write a restore point. Commits pause while the nodes read their high
 * watermarks, so each transaction is either committed in all of its partitions or open in all of
 * them. The pause only makes success likely: a cut is used only if no commit and no election has
 * overlapped it.
 *
 * <p>A partition that cannot take part fails the attempt, so that a failover costs no records. If
 * its topic keeps failing, the point has an earlier state of that partition instead.
 */
final class RestorePointWriter {
  private static final long COLLECT_CHECK_MS = 100;
  private static final long COLLECT_MS_MIN = 60_000;
  private static final String NO_LEADER = "it has no leader";

  /** How long the attempts wait for a topic, which covers a failover. */
  private static final long TOPIC_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Led(int nodeId, Uuid topicId, int partition) {}

  private final BackupContext context;
  private final Uploads uploads;
  private final Map<String, Long> failingSinceNanos;

  private final long startNanos;
  private volatile boolean hasStuckCommit;
  private final TierState state;
  private final long round;
  private final long timeMs;
  private final long deadlineNanos;
  private final Set<Integer> nodes = new TreeSet<>();
  private final Map<Uuid, RestorePoint.Coverage> coverages = new HashMap<>();
  private final Map<Uuid, RestorePoint.SavedTopic> previousTopics = new HashMap<>();
  private final List<RestorePoint.Lagging> lagging = new ArrayList<>();

  /** The latest response for each partition. */
  private final Map<Led, CutPartition> partitions = new ConcurrentHashMap<>();

  /**
   * Creates an attempt, which updates the times since which the topics have failed earlier ones.
   */
  RestorePointWriter(BackupContext context, Uploads uploads, Map<String, Long> failingSinceNanos) {
    this.uploads = uploads;
    this.failingSinceNanos = failingSinceNanos;

    this.startNanos = context.clock().monotonicNanos();
    this.context = context;
    this.state = context.state();
    this.round = context.bucket().random();
    this.timeMs = context.clock().wallClockMs();
    this.deadlineNanos =
        startNanos
            + Durations.toNanos(Math.max(COLLECT_MS_MIN, 2 * context.settings().intervalMs()));
  }

  /**
   * Returns a future that completes when the restore point is published, or fails with the reason.
   */
  CompletableFuture<RestorePoint> write() {
    CompletableFuture<?> cut = context.async(this::findLeaders);
    for (Phase phase : EnumSet.range(Phase.PREPARE, Phase.FINISH)) {
      cut = cut.thenCompose(_ -> run(phase));
    }
    return cut.whenComplete(
            (_, failure) -> {
              if (failure != null) {
                var _ = run(Phase.CANCEL);
              }
            })
        .thenCompose(_ -> new TierCommand.Confirm().submit(context.metadata()))
        .thenCompose(_ -> context.async(this::verifyLeaders))
        .thenCompose(
            image -> run(Phase.COLLECT).thenCompose(_ -> context.async(() -> describe(image))))
        .thenCompose(this::store);
  }

  private CompletableFuture<RestorePoint> store(RestorePoint point) {
    StoredPoints points = new StoredPoints(context.bucket());
    return context
        .async(() -> points.write(state, point, context.secret()))
        .thenCompose(stored ->
            new TierCommand.AddPoint(stored, state.lastPointMs())
                .submit(context.metadata())
                .thenCompose(_ ->
                    context.async(() -> {
                      points.publish(stored.object());
                      return point;
                    })));
  }

  private Set<Integer> findLeaders() throws IOException {
    MetadataImage image = context.metadata().image();
    for (TopicImage topic : image.topicsByName().values()) {
      topic.partitions().forEach(partition -> nodes.add(image.replicaSetOf(partition).leader()));
    }
    nodes.remove(ReplicaSetImage.NO_LEADER);
    requireTolerated(
        image,
        (_, partition) ->
            image.replicaSetOf(partition).leader() == ReplicaSetImage.NO_LEADER ? NO_LEADER : null);
    return nodes;
  }

  /** Returns why a partition cannot take part, or null. */
  private interface Check {
    @Nullable String problemOf(TopicImage topic, PartitionImage partition);
  }

  /** Fails if a partition has a problem that may still pass. */
  private void requireTolerated(MetadataImage image, Check check) throws IOException {
    String failure = null;
    for (TopicImage topic : existingTopics(image)) {
      for (PartitionImage partition : topic.partitions()) {
        String problem = check.problemOf(topic, partition);
        if (problem != null
            && context.clock().monotonicNanos()
                    - failingSinceNanos.computeIfAbsent(topic.name(), _ -> startNanos)
                < TOPIC_WAIT_NANOS) {
          failure = "partition %s-%d: %s".formatted(topic.name(), partition.partition(), problem);
        }
      }
    }
    if (failure != null) {
      throw new IOException(failure);
    }
  }

  /** Omits the topics that were deleted during the attempt. */
  private List<TopicImage> existingTopics(MetadataImage image) {
    MetadataImage latest = context.metadata().image();
    return new TreeMap<>(image.topicsByName())
        .values().stream().filter(topic -> latest.topic(topic.id()) != null).toList();
  }

  private CompletableFuture<Void> run(Phase phase) {
    return CompletableFuture.allOf(
        nodes.stream().map(node -> run(phase, node)).toArray(CompletableFuture[]::new));
  }

  private CompletableFuture<Void> run(Phase phase, int node) {
    return context
        .peers()
        .apply(node, new CutParticipant.Request(round, state.generation(), phase))
        .toCompletableFuture()
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                new IOException("node " + node + ": " + StoreFailures.describe(failure))))
        .thenCompose(response -> {
          response
              .partitions()
              .forEach(
                  each -> partitions.put(new Led(node, each.topicId(), each.partition()), each));
          if (response.hasStuckCommit()) {
            hasStuckCommit = true;
          }
          if (response.done()) {
            return CompletableFuture.completedFuture(null);
          }
          return context.clock().monotonicNanos() - deadlineNanos > 0
              ? run(Phase.COLLECT_NOW, node)
              : CompletableFuture.completedFuture(phase)
                  .thenComposeAsync(
                      _ -> run(phase, node),
                      context.clock().delayed(COLLECT_CHECK_MS, context.executor()));
        });
  }

  /** Returns an image from after the cut, which shows whether the current leaders have made it. */
  private MetadataImage verifyLeaders() throws IOException {
    MetadataImage image = context.metadata().image();
    requireTolerated(image, (topic, partition) -> problemOf(image, topic, partition));
    return image;
  }

  private @Nullable CutPartition cutOf(
      MetadataImage image, TopicImage topic, PartitionImage partition) {
    ReplicaSetImage set = image.replicaSetOf(partition);
    CutPartition cut = partitions.get(new Led(set.leader(), topic.id(), partition.partition()));
    return cut != null && cut.leaderEpoch() == set.leaderEpoch() ? cut : null;
  }

  private @Nullable String problemOf(
      MetadataImage image, TopicImage topic, PartitionImage partition) {
    CutPartition cut = cutOf(image, topic, partition);
    if (cut == null) {
      TierPointer.Seed seed = image.tier().pointer(topic.id(), partition.partition()).seed();
      if (seed != null && seed.manifest() != null) {
        return "its restored records have not been downloaded from the bucket";
      }
      return image.replicaSetOf(partition).leader() == ReplicaSetImage.NO_LEADER
          ? NO_LEADER
          : "its leader is new, offline, or has too few replicas in sync";
    }
    Uploads.Captured captured = cut.captured();
    return captured != null && captured.coverage() != coverageOf(image, topic)
        ? "the topic's settings have just changed, or milena.tier.all-topics differs between the"
            + " nodes"
        : cut.problem();
  }

  private RestorePoint.Coverage coverageOf(MetadataImage image, TopicImage topic) {
    return coverages.computeIfAbsent(topic.id(), _ -> uploads.coverageOf(image, topic));
  }

  private RestorePoint describe(MetadataImage image) throws IOException {
    requireTolerated(image, (topic, partition) -> problemOf(image, topic, partition));
    List<RestorePoint.SavedTopic> topics = new ArrayList<>();
    for (TopicImage topic : existingTopics(image)) {
      boolean isFailing =
          topic.partitions().stream().anyMatch(each -> problemOf(image, topic, each) != null);
      if (!isFailing) {
        failingSinceNanos.remove(topic.name());
      }
      if (!topic.name().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)) {
        topics.add(describe(image, topic));
      } else if (isFailing) {
        hasStuckCommit = true;
      }
    }
    failingSinceNanos.keySet().retainAll(image.topicsByName().keySet());
    return new RestorePoint(
        timeMs,
        image.clusterId().orElseThrow(),
        context.hasAuthorizer(),
        uploads.settings().copiesAllTopics(),
        image.next().producerId(),
        image.replicaSets().values().stream()
            .mapToInt(ReplicaSetImage::leaderEpoch)
            .max()
            .orElse(0),
        topics,
        SavedSettings.of(image),
        image.security().scramCredentials().size(),
        Optional.ofNullable(context.secret())
            .map(secret -> SavedSettings.encryptUsers(image, secret)),
        uploads.settings().graceMs(),
        Optional.ofNullable(state.restore())
            .map(restore -> Bucket.directory(restore.point().namespace())),
        lagging,
        hasStuckCommit,
        transactionalMirrors(image));
  }

  private List<String> transactionalMirrors(MetadataImage image) {
    return ClusterFeatures.formats(image) < RestorePoint.MIRRORS_FORMATS_LEVEL
        ? List.of()
        : partitions.values().stream()
            .filter(CutPartition::copiesTransactions)
            .flatMap(cut -> Stream.ofNullable(image.topic(cut.topicId())))
            .map(TopicImage::name)
            .distinct()
            .sorted()
            .toList();
  }

  private RestorePoint.SavedTopic describe(MetadataImage image, TopicImage topic)
      throws IOException {
    List<TierPointer> pointers = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      CutPartition cut = cutOf(image, topic, partition);
      Uploads.Captured captured = cut == null ? null : cut.captured();
      String problem = problemOf(image, topic, partition);
      if (captured != null && problem == null) {
        pointers.add(captured.pointer());
      } else {
        pointers.add(lastState(image, topic, partition.partition()));
        TierPointer.Seed seed = pointers.getLast().seed();
        lagging.add(
            new RestorePoint.Lagging(
                new TopicPartition(topic.name(), partition.partition()),
                seed == null ? 0 : seed.endOffset(),
                Objects.requireNonNullElse(problem, "its leader did not report it")));
      }
    }
    return new RestorePoint.SavedTopic(
        topic.name(),
        topic.id(),
        topic.internal(),
        replicationFactor(image, topic),
        image.overrides(MetadataReplay.topicResource(topic.name())),
        SavedSettings.inherited(image, context.node().staticConfig(), topic.name()),
        coverageOf(image, topic),
        pointers);
  }

  /** A growing topic is restored with the replicas that it would gain in a larger cluster. */
  private int replicationFactor(MetadataImage image, TopicImage topic) {
    int replicas = image.replicaSetOf(topic.partitions().getFirst()).targetReplicas().size();
    return image.balance().growingTopics().contains(topic.id())
        ? Math.max(replicas, SafeDefaults.replicationFactor(image, context.node().staticConfig()))
        : replicas;
  }

  /**
   * Returns the seed of a restored partition, or else its pointer in the previous point. A later
   * upload is of no use, because it may end within a transaction.
   */
  private TierPointer lastState(MetadataImage image, TopicImage topic, int partition)
      throws IOException {
    TierPointer pointer = image.tier().pointer(topic.id(), partition);
    if (pointer.seed() != null && pointer.seed().endOffset() >= pointer.endOffset()) {
      return pointer;
    }

    RestorePoint.SavedTopic saved = previousTopics().get(topic.id());
    return saved != null
            && saved.coverage() == coverageOf(image, topic)
            && partition < saved.partitions().size()
        ? saved.partitions().get(partition)
        : TierPointer.NONE;
  }

  private Map<Uuid, RestorePoint.SavedTopic> previousTopics() throws IOException {
    if (previousTopics.isEmpty() && !state.points().isEmpty()) {
      try {
        new StoredPoints(context.bucket())
            .read(state.points().getLast().object(), null)
            .topics()
            .forEach(topic -> previousTopics.put(topic.id(), topic));
      } catch (DamagedObjectException _) {
        // The new point then reports that it lacks all offsets of the partition.
      }
    }
    return previousTopics;
  }
}
