package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.broker.NodeIdentity;
import io.milena.broker.transaction.actor.CommitPause;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage.Endpoint;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaDirectory;
import io.milena.storage.batch.LogConfig;
import io.milena.tier.backup.BackupContext;
import io.milena.tier.backup.BackupLeader;
import io.milena.tier.backup.CompletePoints;
import io.milena.tier.backup.CutParticipant;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.backup.Restores;
import io.milena.tier.format.Bucket;
import io.milena.tier.read.RemoteReader;
import io.milena.tier.store.MonitoredStore;
import io.milena.tier.store.ObjectStore;
import io.milena.tier.upload.UploadSettings;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of one node that runs the production uploads, repairs, restores and sweeps in virtual
 * time on the calling thread. Several of them can share any store.
 */
final class VirtualCluster implements ReplicaDirectory, CutParticipant.CoordinatorState {
  static final String URL = "file:/bucket";
  static final String SECRET = "s".repeat(32);

  /** A clock whose delayed tasks run at the next tick. */
  static final class VirtualTime implements Clock {
    private final Deque<Runnable> timers = new ArrayDeque<>();
    private long nowMs = 1_000_000_000;
    boolean isConfirmed = true;

    @Override
    public long wallClockMs() {
      return nowMs;
    }

    @Override
    public long expiryTimeMs() {
      return isConfirmed ? nowMs : NO_EXPIRY;
    }

    @Override
    public long monotonicNanos() {
      return nowMs * 1_000_000;
    }

    @Override
    public Executor delayed(long delayMs, Executor executor) {
      return task -> timers.add(() -> executor.execute(task));
    }
  }

  final VirtualTime time = new VirtualTime();
  final DirectMetadata metadata = new DirectMetadata(Map.of());
  final MonitoredStore.Totals requests = new MonitoredStore.Totals();
  final TaskFailures failures = new TaskFailures(time);
  final UploadSettings settings;
  String secret = SECRET;
  BackupLeader leader;
  Restores restores;
  private CompletePoints points;
  RemoteReader cache;
  final Path cacheDirectory = new MemoryDisk().root().resolve("cache");

  private final ObjectStore store;
  private final RandomGenerator random;
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final Map<TopicPartition, VirtualReplica> replicas = new LinkedHashMap<>();
  Uploads uploads;

  VirtualCluster(ObjectStore store, UploadSettings settings, RandomGenerator random) {
    this.store = new MonitoredStore(store, requests, requests.lists(), time);
    this.settings = settings;
    this.random = random;
    metadata.startNode(
        1,
        List.of(new Endpoint("PLAINTEXT", "host", 9092, "PLAINTEXT")),
        Map.of(TierConfigs.URL, URL));
    restart();
  }

  /** Forgets everything but the metadata and the logs. */
  void restart() {
    time.timers.clear();
    Bucket bucket = bucket();
    cache = reader(cacheDirectory);
    uploads =
        new Uploads(
            bucket, cache, metadata, this, VirtualCluster::configOf, settings, 4, tasks::add, time);
    var participant =
        new CutParticipant(uploads, metadata, this, new CommitPause(time), this, tasks::add, time);
    var context =
        new BackupContext(
            new NodeIdentity(1, Map.of("node.id", "1")),
            metadata,
            bucket,
            URL,
            settings,
            secret,
            false,
            (_, request) -> participant.handle(request),
            tasks::add,
            time);
    leader = new BackupLeader(context, uploads, failures);
    restores = new Restores(context);
    points = new CompletePoints(context, leader);
  }

  /** Returns a bucket that has cached nothing. */
  Bucket bucket() {
    return new Bucket(store, random::nextLong);
  }

  RemoteReader reader() {
    return reader(new MemoryDisk().root().resolve("cache"));
  }

  private RemoteReader reader(Path directory) {
    try {
      return new RemoteReader(
          bucket(),
          metadata,
          directory,
          Long.MAX_VALUE,
          16 << 20,
          Runnable::run,
          Runnable::run,
          time);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  static LogConfig configOf(MetadataImage image, String topic) {
    return LogConfig.of(EffectiveConfigs.effectiveTopicConfig(image, Map.of(), topic));
  }

  MetadataImage image() {
    return metadata.image();
  }

  long namespace() {
    return image().tier().state().home().namespace();
  }

  /** Creates a topic, and returns its first partition. */
  VirtualReplica create(String topic, int partitions, String... overrides) {
    metadata.submit(
        new MetadataCommand.CreateTopics(
            List.of(
                new MetadataCommand.NewTopic(
                    topic, partitions, 1, Map.of(), TieredNode.parse(overrides), false)),
            false));
    runTasks();
    return find(new TopicPartition(topic, 0));
  }

  /** Changes a setting of a topic, and returns the reason if that is rejected. */
  String alter(String topic, String name, String value) {
    var change =
        new MetadataCommand.ConfigChange(
            name, MetadataCommand.ConfigChange.Operation.SET, Optional.of(value));
    return metadata
        .submit(
            new MetadataCommand.AlterConfigs(
                List.of(
                    new MetadataCommand.ConfigChanges(
                        MetadataReplay.topicResource(topic), List.of(change), false)),
                false))
        .toCompletableFuture()
        .join()
        .results()
        .getFirst()
        .message();
  }

  @Nullable String completePointProblem() {
    return points.problem();
  }

  /** Checks the restore points as a node does each second, and returns the result. */
  CompletePoints.Age completePointAge() {
    points.refresh();
    runTasks();
    return points.age();
  }

  /** Deletes a topic with its replicas. */
  void delete(String topic) {
    metadata.submit(
        new MetadataCommand.DeleteTopics(
            List.of(new MetadataCommand.TopicReference(Optional.of(topic), Optional.empty()))));
    replicas.keySet().removeIf(partition -> partition.topic().equals(topic));
  }

  RestorePlan plan(long atMs) throws IOException {
    return RestorePlan.select(bucket(), URL, OptionalLong.of(namespace()), atMs, SECRET);
  }

  /** Restores this new cluster up to the moment at which it serves. */
  VirtualCluster restore(RestorePlan plan) {
    time.nowMs = plan.point().timeMs();
    restores.begin(plan, "request", 1, null).join();
    leader.tick();
    runTasks();
    assertThat(image().tier().state().isRestoring()).as(leader.problem()).isFalse();
    return this;
  }

  /** Lets time pass in which nothing runs. */
  void skip(Duration downtime) {
    time.nowMs += downtime.toMillis();
  }

  /** Lets a number of intervals between restore points pass. */
  void run(int intervals) {
    for (int tick = 0; tick < 5 * intervals; tick++) {
      time.nowMs += settings.intervalMs() / 5;
      tasks.addAll(time.timers);
      time.timers.clear();
      leader.tick();
      leader.audits().tick();
      uploads.tick();
      runTasks();
      replicas.values().forEach(VirtualReplica::applyLocalRetention);
    }
  }

  private void runTasks() {
    for (int count = 0; !tasks.isEmpty(); count++) {
      if (count > 100_000) {
        throw new AssertionError("the tasks never end");
      }
      tasks.remove().run();
    }
    for (TopicImage topic : new TreeMap<>(image().topicsByName()).values()) {
      for (PartitionImage partition : topic.partitions()) {
        replicas.computeIfAbsent(
            new TopicPartition(topic.name(), partition.partition()),
            each -> new VirtualReplica(this, each, topic.id()));
      }
    }
  }

  @Override
  public VirtualReplica find(TopicPartition partition) {
    return replicas.get(partition);
  }

  @Override
  public Collection<VirtualReplica> all() {
    return replicas.values();
  }

  @Override
  public Map<Integer, Integer> loadedEpochs() {
    return Map.of();
  }

  @Override
  public LongStream commitTimesMs() {
    return LongStream.empty();
  }
}
