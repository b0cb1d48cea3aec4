package io.milena.tier.upload;

import io.milena.common.Backoff;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.Retention;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LostRange;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.read.RemoteReader;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the uploads of the partitions that this node leads, and commits their results. Each
 * partition has at most one step in progress. This class is thread-safe.
 */
public final class Uploads {
  private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);
  private static final long RETRY_MS_MIN = 500;
  private static final long RETRY_MS_MAX = 30_000;

  /** A partition's part of a restore point. */
  public record Captured(RestorePoint.Coverage coverage, TierPointer pointer) {}

  /**
   * A view that a restore point has chosen. Uploads do not pass it until its result is complete.
   */
  public record Cut(ReplicaView view, CompletableFuture<Captured> result) {}

  /**
   * The committed records of a partition that are not in the bucket yet.
   *
   * @param ageMs for how long the oldest of them has waited, as far as this leader knows
   * @param problem why they cannot be uploaded, or null
   */
  public record Lag(TopicPartition partition, long bytes, long ageMs, @Nullable String problem) {}

  /** The progress of one partition. Guarded by the enclosing instance; times are monotonic. */
  private static final class Led {
    final Replica replica;
    boolean isBusy;
    @Nullable Cut cut;
    @Nullable String problem;
    long backoffMs;
    long retryAtMs;
    long checkedMs;
    long waitingSinceMs;

    /** The records from this offset on became stable after {@link #markMs}. */
    long markOffset;

    long markMs;

    /** Whether local retention may be waiting for records to be read back. */
    boolean isVerificationDue;

    /** Where the current pass of {@link PartitionRepair} continues. */
    long repairOffset = PartitionRepair.DONE;

    /** The generation in which that pass began, and the damage that it knows of. */
    int repairGeneration = -1;

    OffsetSet knownDamage = OffsetSet.EMPTY;

    Led(Replica replica, long nowMs) {
      this.replica = replica;
      retryAtMs = nowMs;
      checkedMs = nowMs;
      waitingSinceMs = nowMs;
      markMs = nowMs;
    }
  }

  private final Bucket bucket;
  private final RemoteReader cache;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final BiFunction<MetadataImage, String, LogConfig> configs;
  private volatile UploadSettings settings;
  private final int repairsMax;
  private final Executor executor;
  private final Clock clock;
  private final LargeUploads largeUploads = new LargeUploads();

  // Guarded by this.
  private final Map<Replica, Led> partitions = new LinkedHashMap<>();
  private final Map<Uuid, UploadPolicy> policies = new HashMap<>();
  private MetadataImage ofPolicies = MetadataImage.EMPTY;
  private final SequencedSet<Led> awaitingRepair = new LinkedHashSet<>();
  private int repairsInProgress;
  private final FollowerRepairs followers;

  /**
   * Creates an instance.
   *
   * @param cache has downloaded chunks, which can replace missing or corrupt ones
   * @param configs returns the effective configuration of a topic
   * @param executor runs the steps, which block on the store
   */
  public Uploads(
      Bucket bucket,
      RemoteReader cache,
      MetadataService metadata,
      ReplicaDirectory replicas,
      BiFunction<MetadataImage, String, LogConfig> configs,
      UploadSettings settings,
      int repairsMax,
      Executor executor,
      Clock clock) {
    this.bucket = bucket;
    this.cache = cache;
    this.metadata = metadata;
    this.replicas = replicas;
    this.configs = configs;
    this.settings = settings;
    this.repairsMax = repairsMax;
    this.executor = executor;
    this.clock = clock;
    this.followers = new FollowerRepairs(metadata, cache, settings, executor);
  }

  /** Returns the settings, including those that a restored cluster has inherited. */
  public UploadSettings settings() {
    return settings;
  }

  /** Applies the grace period that a restored cluster inherits from its backup. */
  public synchronized void inherit(long graceMs) {
    UploadSettings old = settings;
    settings =
        new UploadSettings(
            old.intervalMs(),
            Math.max(graceMs, old.intervalMs()),
            old.retentionCheckMs(),
            old.copiesAllTopics(),
            old.isDrill(),
            old.chunkBytes(),
            old.objectBytes(),
            old.pageEntries());
    policies.clear();
  }

  /** Returns whether the cluster has a directory of its own in the bucket. */
  public static boolean isActive(MetadataImage image) {
    return image.clusterId().equals(Optional.of(image.tier().state().home().clusterId()));
  }

  /** Starts the steps that are due. This must be called about once per second. */
  public synchronized void tick() {
    MetadataImage image = metadata.image();
    for (Iterator<Led> each = partitions.values().iterator(); each.hasNext(); ) {
      Led led = each.next();
      if (!led.isBusy && !isTracked(image, led.replica)) {
        abandonCut(led, "its leader has changed");
        each.remove();
        awaitingRepair.remove(led);
      }
    }
    for (Replica replica : replicas.all()) {
      if (isTracked(image, replica)) {
        startIfDue(led(replica));
      }
    }
    if (isActive(image)) {
      followers.tick(
          image.tier(),
          replicas.all(),
          (replica, view) ->
              new PartitionUpload(
                  objectsOf(image, replica),
                  Objects.requireNonNull(policyOf(image, replica)),
                  view,
                  clock.wallClockMs()),
          nowMs());
    }
  }

  private boolean isTracked(MetadataImage image, Replica replica) {
    UploadPolicy policy =
        replica.view().role() == ReplicaRole.LEADER ? policyOf(image, replica) : null;
    return policy != null
        && (policy.copies()
            || policy.isTiered()
            || !pointerOf(image, replica).equals(TierPointer.NONE));
  }

  private Led led(Replica replica) {
    return partitions.computeIfAbsent(replica, _ -> new Led(replica, nowMs()));
  }

  /**
   * Chooses the current view of a replica for a restore point, or returns null if it does not lead.
   */
  public synchronized @Nullable Cut cut(Replica replica) {
    ReplicaView view = replica.view();
    UploadPolicy policy = policyOf(metadata.image(), replica);
    if (policy == null || !isUsable(view)) {
      return null;
    }
    Cut cut = new Cut(view, new CompletableFuture<>());
    if (policy.copies() || policy.isTiered()) {
      Led led = led(replica);
      abandonCut(led, "another restore point has begun");
      led.cut = cut;
      led.retryAtMs = nowMs();
    } else {
      long end = view.highWatermark();
      cut.result()
          .complete(
              new Captured(
                  policy.coverage(),
                  TierPointer.NONE.withSeed(
                      end == 0 ? null : new TierPointer.Seed(end, end, null))));
    }
    return cut;
  }

  /** Describes what the bucket holds of a topic, in a few words. */
  public String describePolicy(MetadataImage image, TopicImage topic) {
    UploadPolicy policy = uncachedPolicy(image, topic);
    return switch (policy.coverage()) {
      case ALL -> policy.isTiered() ? "tiered" : "backed up";
      case UNTIL_COPY_DISABLED -> "tiered, uploads disabled";
      case NONE -> "not backed up";
    };
  }

  /** Returns which records of a topic a restore point has. */
  public RestorePoint.Coverage coverageOf(MetadataImage image, TopicImage topic) {
    return uncachedPolicy(image, topic).coverage();
  }

  private UploadPolicy uncachedPolicy(MetadataImage image, TopicImage topic) {
    return UploadPolicy.of(image, topic, configs.apply(image, topic.name()), settings)
        .forPointers(image.tier(), topic.id());
  }

  /** Returns whether a replica belongs to a compacted topic. */
  public synchronized boolean isCompacted(Replica replica) {
    UploadPolicy policy = policyOf(metadata.image(), replica);
    return policy != null && policy.log().compact();
  }

  private static boolean isUsable(ReplicaView view) {
    return view.role() == ReplicaRole.LEADER
        && view.isHighWatermarkCurrent()
        && view.highWatermark() >= view.log().compaction().compactedOffset();
  }

  private static void abandonCut(Led led, String reason) {
    if (led.cut != null) {
      led.cut.result().completeExceptionally(new IOException(reason));
      led.cut = null;
    }
  }

  private void startIfDue(Led led) {
    MetadataImage image = metadata.image();
    ReplicaView view = led.replica.view();
    UploadPolicy policy = policyOf(image, led.replica);
    TierPointer pointer = pointerOf(image, led.replica);
    long nowMs = nowMs();
    if (policy == null
        || !policy.copies()
        || Math.max(pointer.endOffset(), view.log().logStartOffset()) >= view.highWatermark()) {
      led.waitingSinceMs = nowMs;
    } else if (pointer.endOffset() >= led.markOffset) {
      led.waitingSinceMs = Math.max(led.waitingSinceMs, led.markMs);
    }
    if (led.cut != null && led.cut.view().leaderEpoch() != view.leaderEpoch()) {
      abandonCut(led, "its leader has changed");
    }
    if (led.cut != null && !led.isBusy && (led.cut.result().isDone() || !isUsable(view))) {
      abandonCut(led, "too few replicas are in sync");
    }
    if (policy == null
        || led.isBusy
        || nowMs < led.retryAtMs
        || !isUsable(view)
        || !isActive(image)) {
      return;
    }
    Cut cut = led.cut;
    boolean hasRecords = policy.copies() && pointer.endOffset() < view.lastStableOffset();
    boolean uploads =
        cut != null
            || (hasRecords
                && (nowMs - led.waitingSinceMs >= policy.delayMs(settings)
                    || view.log().availableBytes(pointer.endOffset(), view.lastStableOffset())
                        >= Math.min(settings.objectBytes(), policy.log().segmentBytes())));
    boolean checks = nowMs - led.checkedMs >= settings.retentionCheckMs();
    boolean adapts =
        (policy.isTiered() && !pointer.tiered() && view.log().logEndOffset() > 0)
            || (pointer.seed() != null && pointer.seed().isReplicatedAt(view.highWatermark()))
            || (pointer.manifest() != null
                && !objectsOf(image, led.replica).isOwn(pointer.manifest()));
    boolean repairs =
        cut == null && !adapts && admitRepair(led, pointer, image.tier().state().generation());
    if (!uploads && !checks && !adapts && !repairs && !led.isVerificationDue) {
      return;
    }
    if (uploads && hasRecords && pointer.endOffset() >= led.markOffset) {
      led.markOffset = (cut == null ? view : cut.view()).lastStableOffset();
      led.markMs = nowMs;
    }
    led.checkedMs = checks ? nowMs : led.checkedMs;
    led.isBusy = true;
    executor.execute(new Step(led, policy, view, cut, uploads, checks, repairs));
  }

  /** Returns whether a step may repair. A pass begins after new damage, and once per sweep. */
  private boolean admitRepair(Led led, TierPointer pointer, int generation) {
    if (pointer.manifest() == null
        || (!pointer.damaged().hasAny() && pointer.inheritedBytes() == 0)) {
      led.repairOffset = PartitionRepair.DONE;
      led.knownDamage = OffsetSet.EMPTY;
      return false;
    }
    boolean hasNewDamage = !led.knownDamage.plus(pointer.damaged()).equals(led.knownDamage);
    if (hasNewDamage
        || (led.repairOffset == PartitionRepair.DONE && led.repairGeneration != generation)) {
      led.repairOffset = 0;
      led.repairGeneration = generation;
      led.knownDamage = pointer.damaged();
    }
    if (led.repairOffset == PartitionRepair.DONE) {
      return false;
    }
    if (repairsInProgress == repairsMax) {
      awaitingRepair.add(led);
      return false;
    }
    repairsInProgress++;
    return true;
  }

  private PartitionObjects objectsOf(MetadataImage image, Replica replica) {
    return new PartitionObjects(
        bucket, image.tier().state(), settings, replica.topicId(), replica.partition().partition());
  }

  static void logRepair(Replica replica, TierPointer before, TierPointer after) {
    if (before.damaged().hasAny() && !after.damaged().hasAny()) {
      LOG.warn(
          "Offsets {} of {} were uploaded again, because an object was missing or corrupt. Check"
              + " that nothing else modifies the bucket",
          before.damaged(),
          replica.partition());
    }
  }

  /** One commit of a partition, or the completion of its cut if there is nothing to commit. */
  private final class Step implements Runnable {
    private final Led led;
    private final UploadPolicy policy;
    private final ReplicaView view;
    private final @Nullable Cut cut;
    private final boolean uploads;
    private final boolean checks;
    private final boolean repairs;
    private long repairOffset;
    private OffsetSet knownDamage;
    private boolean hasCommitted;
    private @Nullable Exception failure;

    Step(
        Led led,
        UploadPolicy policy,
        ReplicaView view,
        @Nullable Cut cut,
        boolean uploads,
        boolean checks,
        boolean repairs) {
      this.led = led;
      this.policy = policy;
      this.view = view;
      this.cut = cut;
      this.uploads = uploads;
      this.checks = checks;
      this.repairs = repairs;
      this.repairOffset = led.repairOffset;
      this.knownDamage = led.knownDamage;
    }

    @Override
    public void run() {
      MetadataImage image = metadata.image();
      TierState state = image.tier().state();
      TierPointer before = pointerOf(image, led.replica);
      TopicImage topic = image.topic(led.replica.topicId());
      if (topic == null
          || image
                  .replicaSetOf(topic.partitions().get(led.replica.partition().partition()))
                  .leaderEpoch()
              != view.leaderEpoch()) {
        end(new IOException("its leader has changed"));
        return;
      }
      TierPointer after = next(objectsOf(image, led.replica), before);
      if (after.equals(before)) {
        end(failure);
        return;
      }
      var _ =
          new TierCommand.Commit(
                  led.replica.topicId(),
                  led.replica.partition().partition(),
                  view.leaderEpoch(),
                  state.generation(),
                  before,
                  after)
              .submit(metadata)
              .whenCompleteAsync(
                  (_, rejected) -> {
                    if (rejected == null) {
                      onCommitted(before, after);
                    }
                    end(failure != null ? failure : rejected);
                  },
                  executor);
    }

    /**
     * Returns as much of the change as has succeeded, because retention must not depend on uploads.
     */
    private TierPointer next(PartitionObjects objects, TierPointer before) {
      PartitionUpload latest = new PartitionUpload(objects, policy, view, clock.expiryTimeMs());
      PartitionUpload chosen =
          new PartitionUpload(
              objects, policy, cut == null ? view : cut.view(), clock.wallClockMs());
      TierPointer after = chosen.align(before, led.replica.view().highWatermark());
      try {
        after = checks ? latest.expire(after) : after;
        after = chosen.adopt(after);
        after = uploads ? upload(chosen, after) : after;
        after = objects.withFoundDamage(after);
        if (repairs && after.manifest() != null) {
          after = repair(chosen, after);
        } else if (cut == null) {
          after = objects.withFoundDamage(latest.verify(after));
        }
        if (cut != null && after.equals(before)) {
          cut.result().complete(new Captured(policy.coverage(), chosen.snapshot(before)));
        }
      } catch (IOException | RuntimeException e) {
        failure = e;
        if (e instanceof ObjectBuilder.CorruptLogException corrupt) {
          var _ = led.replica.onCorruptRead(corrupt.offset);
        }
        if (e instanceof CorruptSegmentException corrupt) {
          var _ = led.replica.onCorruptRead(Math.max(before.endOffset(), corrupt.offset()));
        }
      }
      return after;
    }

    private TierPointer repair(PartitionUpload upload, TierPointer pointer) throws IOException {
      PartitionRepair repair =
          new PartitionRepair(
              upload, cache, pointer, repairOffset, !led.replica.hasUnrepairedCorruption());
      TierPointer repaired = repair.run();
      repairOffset = repair.nextOffset();
      knownDamage = repaired.damaged();
      return repaired;
    }

    private TierPointer upload(PartitionUpload upload, TierPointer pointer) throws IOException {
      // A corrupt batch may be the marker that decides an earlier transaction, and an upload is
      // final.
      if (policy.copies() && led.replica.hasUnrepairedCorruption(pointer.endOffset())) {
        throw new IOException(
            "the local log has lost records. " + LostRange.remedy(led.replica.partition()));
      }
      ReplicaView source = upload.view();
      return largeUploads.run(
          source.log().availableBytes(pointer.endOffset(), source.lastStableOffset()),
          () -> upload.upload(pointer));
    }

    private void onCommitted(TierPointer before, TierPointer after) {
      hasCommitted = true;
      if (repairs) {
        logRepair(led.replica, before, after);
      }
      long localStart = (cut == null ? view : cut.view()).log().logStartOffset();
      if (before.tiered() && before.manifest() != null && localStart > before.endOffset()) {
        LOG.error(
            "Offsets {} to {} of {} were lost before their upload, and consumers skip them. If they"
                + " followed an open transaction, 'bin/milena topics restore --at' may still return"
                + " them",
            before.endOffset(),
            localStart - 1,
            led.replica.partition());
      }
      if (checks && after.tiered()) {
        Retention.logDeletion(
            led.replica.partition(),
            before.tiered() ? before.startOffset() : localStart,
            after.startOffset(),
            "retention.ms=%d or retention.bytes=%d"
                .formatted(policy.log().retentionMs(), policy.log().retentionBytes()));
      }
      if (after.tiered() && after.startOffset() > localStart) {
        led.replica.followTierStart();
      }
    }

    private void end(@Nullable Throwable cause) {
      synchronized (Uploads.this) {
        led.isBusy = false;
        led.problem = cause == null ? null : StoreFailures.describe(cause);
        led.backoffMs =
            cause == null
                ? 0
                : new Backoff(RETRY_MS_MIN, Math.min(RETRY_MS_MAX, settings.intervalMs()))
                    .nextMs(led.backoffMs);
        led.retryAtMs = nowMs() + led.backoffMs;
        if (cause != null) {
          LOG.debug("Cannot upload {}: {}", led.replica.partition(), led.problem);
        }
        // The files of an old view disappear, so a cut is not retried for long.
        if (cut != null
            && cut.equals(led.cut)
            && (cut.result().isDone()
                || led.backoffMs >= Math.min(4 * RETRY_MS_MIN, settings.intervalMs()))) {
          abandonCut(led, String.valueOf(led.problem));
        }
        led.isVerificationDue =
            policy.isTiered() && (hasCommitted || cut != null || repairs || cause != null);
        if (repairs) {
          endRepair(cause == null);
        }
        if (cause == null && (uploads || repairs || hasCommitted)) {
          startIfDue(led);
        }
      }
    }

    private void endRepair(boolean hasSucceeded) {
      if (hasSucceeded) {
        led.repairOffset = repairOffset;
        led.knownDamage = knownDamage;
      }
      repairsInProgress--;
      while (repairsInProgress < repairsMax && !awaitingRepair.isEmpty()) {
        startIfDue(awaitingRepair.removeFirst());
      }
    }
  }

  /** Returns why a partition cannot verify, repair or copy its objects, or null. */
  public synchronized @Nullable String upkeepProblem() {
    return partitions.values().stream()
        .filter(led ->
            led.backoffMs >= Math.min(RETRY_MS_MAX, settings.intervalMs())
                && (led.isVerificationDue || led.repairOffset != PartitionRepair.DONE))
        .map(led -> "partition " + led.replica.partition() + ": " + led.problem)
        .findFirst()
        .orElse(null);
  }

  /** Returns the partitions that have records to upload. */
  public synchronized List<Lag> lags() {
    MetadataImage image = metadata.image();
    List<Lag> lags = new ArrayList<>();
    for (Led led : partitions.values()) {
      ReplicaView view = led.replica.view();
      UploadPolicy policy = policyOf(image, led.replica);
      long end = pointerOf(image, led.replica).endOffset();
      long bytes = view.log().availableBytes(end, view.highWatermark());
      if (policy != null && policy.copies() && bytes > 0) {
        String problem = led.problem;
        if (!isActive(image)) {
          problem =
              TierConfigs.obstacle(image)
                  .orElse("the cluster has not created its directory in the bucket yet");
        } else if (!isUsable(view)) {
          problem = "too few replicas are in sync";
        } else if (problem == null && end >= view.lastStableOffset()) {
          problem = "a transaction is open at offset " + view.lastStableOffset();
        }
        lags.add(new Lag(led.replica.partition(), bytes, nowMs() - led.waitingSinceMs, problem));
      }
    }
    return lags;
  }

  @SuppressWarnings("ReferenceEquality") // An unchanged part of an image is the same object.
  private @Nullable UploadPolicy policyOf(MetadataImage image, Replica replica) {
    if (image.configs() != ofPolicies.configs() || image.topicsById() != ofPolicies.topicsById()) {
      policies.clear();
      ofPolicies = image;
    }
    TopicImage topic = image.topic(replica.topicId());
    return topic == null
        ? null
        : policies
            .computeIfAbsent(
                topic.id(),
                _ -> UploadPolicy.of(image, topic, configs.apply(image, topic.name()), settings))
            .forPointers(image.tier(), topic.id());
  }

  private static TierPointer pointerOf(MetadataImage image, Replica replica) {
    return image.tier().pointer(replica.topicId(), replica.partition().partition());
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
  }
}
