package io.milena.tier.backup;

import io.milena.common.notation.SettingText;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.batch.LogConfig;
import io.milena.tier.format.DamagedObjectException;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the metadata of restored topics. Their replicas then read the records from the bucket,
 * without modifying the objects. Every step can be repeated after a failure.
 */
public final class Restores {
  private static final Logger LOG = LoggerFactory.getLogger(Restores.class);

  // The original cluster kept running after the restore point, and its clients may still run.
  private static final long PRODUCER_ID_MARGIN = 1L << 32;
  private static final int LEADER_EPOCH_MARGIN = 10_000;

  private static final int SETTINGS_PER_COMMAND = 500;

  /**
   * The end of the {@link TierState.Restore#request} of {@code --no-retention}, from which any node
   * that continues the restore knows that option.
   */
  public static final String WITHOUT_RETENTION = " without retention";

  /** How much a restore downloads of the topics that it could also serve from the bucket. */
  private static final long DOWNLOAD_BYTES_MAX = 128 << 20;

  /** The least that a partition counts toward that limit, because it costs several requests. */
  private static final long PARTITION_BYTES_MIN = 1 << 20;

  /** The rejections of a topic that no retry resolves. */
  private static final Set<Errors> FINAL_ERRORS =
      Set.of(
          Errors.INVALID_CONFIG,
          Errors.INVALID_TOPIC_EXCEPTION,
          Errors.INVALID_PARTITIONS,
          Errors.POLICY_VIOLATION);

  /**
   * A request to restore one topic.
   *
   * @param atMs the latest acceptable time of the restore point, or {@code Long.MAX_VALUE} for any
   * @param target the name of the new topic
   * @param isWithoutRetention whether to remove the limits on the age and the size of the topic
   * @param downloads whether a topic that is not tiered is downloaded whatever its size is
   * @param accepted the losses that the operator has accepted
   */
  public record TopicRequest(
      String name,
      long atMs,
      String target,
      boolean isWithoutRetention,
      boolean downloads,
      List<String> accepted) {}

  /** Up to when a restored topic is complete, except for what each clause of {@code gaps} names. */
  public record TopicResult(String completeUpTo, List<String> gaps) {}

  private record Saved(ObjectId object, RestorePoint point, RestorePoint.SavedTopic topic) {}

  private final BackupContext context;

  public Restores(BackupContext context) {
    this.context = context;
  }

  /**
   * Begins the restore of a new cluster, which {@link BackupLeader} continues.
   *
   * @param request identifies the operator's request
   * @param nodes the number of nodes to wait for
   * @param source the bucket of the original, or null if it is that of this cluster
   */
  public CompletableFuture<Void> begin(
      RestorePlan plan, String request, int nodes, TierState.@Nullable Source source) {
    return new TierCommand.BeginRestore(
            new TierState.Restore(
                request, plan.object(), nodes, false, source, List.of(), plan.keptUntilMs()),
            plan.point().nextProducerId() + PRODUCER_ID_MARGIN)
        .submit(context.metadata());
  }

  /** Creates whatever the cluster still lacks, and ends the restore. */
  CompletableFuture<Void> complete(ObjectId source) {
    return context
        .async(() -> new StoredPoints(context.bucket()).read(source, context.secret()))
        .thenCompose(point -> complete(source, point));
  }

  private CompletableFuture<Void> complete(ObjectId source, RestorePoint point) {
    // ACLs precede the topics, and groups follow them, because coordinators drop the share state of
    // unknown topics.
    CompletableFuture<Void> done =
        context.async(() -> settingsOf(point)).thenCompose(this::restoreSettings);
    Map<Uuid, CompletableFuture<Boolean>> downloads = chooseDownloads(point);
    List<String> rejected = new ArrayList<>();
    for (RestorePoint.SavedTopic topic :
        point.topics().stream()
            .sorted(Comparator.comparing(each -> Topic.isInternal(each.name())))
            .toList()) {
      done =
          done.thenCompose(
                  _ -> downloads.getOrDefault(topic.id(), CompletableFuture.completedFuture(false)))
              .thenComposeAsync(
                  isDownloaded ->
                      createUnlessRejected(new Saved(source, point, topic), isDownloaded, rejected),
                  context.executor());
    }
    return done.thenCompose(_ -> new TierCommand.EndRestore(rejected).submit(context.metadata()))
        .thenRun(() ->
            LOG.info(
                "Restored {} topic(s) as of {}",
                point.topics().size() - rejected.size(),
                Instant.ofEpochMilli(point.timeMs())));
  }

  /**
   * Chooses the smallest topics that were not tiered. One with lost records stays in the bucket,
   * where its other records are readable.
   */
  private Map<Uuid, CompletableFuture<Boolean>> chooseDownloads(RestorePoint point) {
    Map<Uuid, CompletableFuture<Boolean>> downloads = new HashMap<>();
    Inventory inventory = new Inventory(context.bucket(), true, _ -> {});
    long bytes = 0;
    for (RestorePoint.SavedTopic topic :
        point.topics().stream()
            .filter(
                each -> !isTiered(each) && each.partitions().stream().anyMatch(TierPointer::tiered))
            .sorted(Comparator.comparingLong(Restores::downloadBytes))
            .toList()) {
      bytes += downloadBytes(topic);
      if (bytes <= DOWNLOAD_BYTES_MAX) {
        downloads.put(
            topic.id(),
            context.async(() -> inventory.lossesOf(topic).isEmpty()).exceptionally(_ -> false));
      }
    }
    return downloads;
  }

  private static long downloadBytes(RestorePoint.SavedTopic topic) {
    return topic.partitions().stream()
        .filter(each -> each.manifest() != null)
        .mapToLong(each -> Math.max(PARTITION_BYTES_MIN, each.sizeBytes()))
        .sum();
  }

  private static boolean isTiered(RestorePoint.SavedTopic topic) {
    return Boolean.parseBoolean(
        topic.overrides().getOrDefault(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "").trim());
  }

  /**
   * Returns why a topic cannot be restored, as far as that does not depend on the nodes' capacity.
   */
  public static Optional<String> rejectionOf(RestorePoint.SavedTopic topic) {
    try {
      Topic.validate(topic.name());
      ConfigDefinitions.validateTopic(topic.overrides());
      ConfigDefinitions.validateTopic(topic.inherited());
      return Optional.empty();
    } catch (ConfigException | InvalidTopicException invalid) {
      return Optional.of(rejection(topic, invalid));
    }
  }

  private static String rejection(RestorePoint.SavedTopic topic, Throwable cause) {
    return "topic %s is not restored: %s".formatted(topic.name(), StoreFailures.describe(cause));
  }

  private CompletableFuture<Void> createUnlessRejected(
      Saved saved, boolean isDownloaded, List<String> rejected) {
    RestorePoint.SavedTopic topic = saved.topic();
    Optional<String> rejection = rejectionOf(topic);
    rejection.ifPresent(rejected::add);
    if (rejection.isPresent() || context.metadata().image().topic(topic.id()) != null) {
      return CompletableFuture.completedFuture(null);
    }
    TierState.Restore restore = context.state().restore();
    boolean isWithoutRetention =
        restore != null
            && restore.request().endsWith(WITHOUT_RETENTION)
            && LogConfig.of(topic.inherited()).delete();
    return create(
            saved, newTopic(topic, topic.name(), isWithoutRetention), topic.id(), isDownloaded)
        .exceptionallyCompose(failure -> {
          if (!FINAL_ERRORS.contains(Errors.forException(failure))) {
            return CompletableFuture.failedFuture(failure);
          }
          rejected.add(rejection(topic, failure));
          return CompletableFuture.completedFuture(null);
        });
  }

  /** A user that the new cluster already has, such as its admin, keeps the new password. */
  private List<MetadataRecord> settingsOf(RestorePoint point) throws IOException {
    List<MetadataRecord> records = new ArrayList<>(SavedSettings.checked(point));
    Set<String> present = context.metadata().image().security().scramCredentials().keySet();
    for (MetadataRecord record : SavedSettings.users(point, context.secret())) {
      if (record
              instanceof
              MetadataRecord.SecurityChanged(SecurityRecord.ScramCredentialSet credential)
          && !present.contains(credential.user())) {
        records.add(record);
      }
    }
    return records;
  }

  private CompletableFuture<Void> restoreSettings(List<MetadataRecord> records) {
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (int from = 0; from < records.size(); from += SETTINGS_PER_COMMAND) {
      byte[] entry =
          MetadataRecordCodec.encode(
              records.subList(from, Math.min(records.size(), from + SETTINGS_PER_COMMAND)),
              MetadataRecordCodec.OLDEST);
      done =
          done.thenCompose(_ ->
              new TierCommand.RestoreSettings(Base64.getEncoder().encodeToString(entry))
                  .submit(context.metadata()));
    }
    return done;
  }

  /**
   * Restores one topic into the running cluster, from the newest restore point up to a time that
   * has its records. Without a time, this fails if several topics have had the name. It also fails
   * if the request has not accepted every loss.
   *
   * @param targetId an unused topic ID
   * @param check validates the new topic, and fails to prevent its creation
   */
  public CompletableFuture<TopicResult> restoreTopic(
      TopicRequest request,
      Uuid targetId,
      Function<MetadataCommand.NewTopic, CompletionStage<?>> check) {
    return context
        .async(() -> {
          List<String> skipped = new ArrayList<>();
          Saved saved = select(request, skipped);
          RestorePoint.SavedTopic topic = saved.topic();
          boolean isSmall = downloadBytes(topic) <= DOWNLOAD_BYTES_MAX;
          RestoreCheck checker =
              new RestoreCheck(
                  new Inventory(context.bucket(), isSmall, _ -> {}),
                  request.accepted(),
                  false,
                  request.isWithoutRetention(),
                  context.clock().wallClockMs());
          List<RestoreCheck.Loss> losses =
              new ArrayList<>(checker.ofTopics(saved.point(), List.of(topic)));
          boolean isIntact = losses.stream().noneMatch(RestoreCheck.Loss::isFault);
          skipped.forEach(each -> losses.add(new RestoreCheck.Loss("point", each)));
          checker
              .rejection(losses, saved.object(), topic.id(), null)
              .ifPresent(reason -> {
                throw Errors.POLICY_VIOLATION.exception(reason);
              });
          List<String> gaps = losses.stream().map(RestoreCheck.Loss::problem).toList();
          var created = newTopic(topic, request.target(), request.isWithoutRetention());
          return check
              .apply(created)
              .thenCompose(_ ->
                  create(saved, created, targetId, isIntact && (isSmall || request.downloads())))
              .thenApply(
                  _ -> new TopicResult(RestorePlan.completeness(saved.point(), topic), gaps));
        })
        .thenCompose(result -> result);
  }

  private Saved select(TopicRequest request, List<String> gaps) throws IOException {
    List<Saved> found = find(request, gaps);
    String choices =
        found.stream()
            .map(each ->
                "%n  --at %s  topic ID %s, %d partition(s), %s%s"
                    .formatted(
                        Instant.ofEpochMilli(each.point().timeMs()),
                        each.topic().id(),
                        each.topic().partitions().size(),
                        SettingText.size(each.topic().sizeBytes()),
                        context.metadata().image().topic(each.topic().id()) == null
                            ? ", deleted"
                            : ", exists"))
            .collect(Collectors.joining());
    if (found.isEmpty()) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception(
          "no retained restore point up to that time has the records of topic '%s': 'bin/milena tier' shows what is backed up"
              .formatted(request.name()));
    }
    if (context.metadata().image().topic(request.target()) != null) {
      throw Errors.TOPIC_ALREADY_EXISTS.exception(
          "topic '%s' exists: choose another name with --as. The bucket has:%s"
              .formatted(request.target(), choices));
    }
    if (found.size() > 1) {
      throw Errors.INVALID_REQUEST.exception(
          "several topics have had the name '%s'. Choose one:%s"
              .formatted(request.name(), choices));
    }
    return found.getFirst();
  }

  /**
   * Returns the last state of each topic with the name, newest first, or only one if a time is
   * given.
   */
  private List<Saved> find(TopicRequest request, List<String> gaps) throws IOException {
    Map<Uuid, Saved> found = new LinkedHashMap<>();
    for (TierState.Point each : context.state().points().reversed()) {
      if (each.timeMs() > request.atMs()
          || (request.atMs() != Long.MAX_VALUE && !found.isEmpty())) {
        continue;
      }
      try {
        // The metadata has the digest of the point, which may precede the current secret.
        RestorePoint point = new StoredPoints(context.bucket()).read(each.object(), null);
        point.topics().stream()
            .filter(topic ->
                topic.name().equals(request.name())
                    && !topic.internal()
                    && topic.coverage() != RestorePoint.Coverage.NONE)
            .forEach(
                topic -> found.putIfAbsent(topic.id(), new Saved(each.object(), point, topic)));
      } catch (DamagedObjectException _) {
        context.bucket().requireNamespace(each.object().namespace());
        if (found.isEmpty()) {
          gaps.add(
              "the later restore point of %s is missing or corrupt"
                  .formatted(Instant.ofEpochMilli(each.timeMs())));
        }
      }
    }
    return List.copyOf(found.values());
  }

  private CompletableFuture<Void> create(
      Saved saved, MetadataCommand.NewTopic created, Uuid id, boolean prefersDisk) {
    RestorePoint.SavedTopic topic = saved.topic();
    boolean isDownloaded =
        !isTiered(topic) && (prefersDisk || LogConfig.of(topic.inherited()).compact());
    List<TierPointer> pointers =
        topic.partitions().stream()
            .map(each ->
                each.tiered() && !isDownloaded
                    ? each.withVerified(0).withInherited(each.sizeBytes())
                    : downloaded(each))
            .toList();
    return new TierCommand.RestoreTopic(
            saved.object(),
            created,
            id,
            saved.point().leaderEpoch() + LEADER_EPOCH_MARGIN,
            pointers)
        .submit(context.metadata());
  }

  /**
   * Returns a pointer whose seed has all records. The downloaded log is backed up like a new one.
   */
  private static TierPointer downloaded(TierPointer pointer) {
    TierPointer.Seed seed = pointer.seed();
    if (seed != null && pointer.tiered() && pointer.manifest() != null) {
      seed =
          new TierPointer.Seed(
              pointer.startOffset(),
              seed.endOffset(),
              Objects.requireNonNullElse(seed.manifest(), pointer.manifest()));
    }
    return TierPointer.NONE
        .withSeed(seed)
        .withInherited(
            seed == null || seed.manifest() == null ? 0 : Math.max(1, pointer.sizeBytes()));
  }

  private MetadataCommand.NewTopic newTopic(
      RestorePoint.SavedTopic topic, String name, boolean isWithoutRetention) {
    MetadataImage image = context.metadata().image();
    Map<String, String> configs = new HashMap<>(topic.overrides());
    Map<String, String> defaults =
        SavedSettings.inherited(image, context.node().staticConfig(), name);
    topic
        .inherited()
        .forEach((setting, value) -> {
          // The user may not have chosen this value, which was the default up to release 0.5.0.
          boolean isUnflushed =
              setting.equals(ConfigDefinitions.DURABILITY)
                  && value.equals(ConfigDefinitions.DURABILITY_REPLICATED);
          if (!isUnflushed && !value.equals(defaults.get(setting))) {
            configs.putIfAbsent(setting, value);
          }
        });
    if (isTiered(topic)) {
      resolveContradictions(configs, LogConfig.of(topic.inherited()));
    }
    if (isWithoutRetention) {
      removeRetention(configs);
    }
    int replicas = Math.min(topic.replicationFactor(), CordonedDirs.uncordonedNodes(image).size());
    return new MetadataCommand.NewTopic(
        name, topic.partitions().size(), replicas, Map.of(), configs, topic.internal());
  }

  /**
   * Replaces what a tiered topic has inherited from the nodes, but cannot have as its own setting.
   */
  private static void resolveContradictions(Map<String, String> configs, LogConfig log) {
    if (log.compact()) {
      configs.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
      if (!log.delete()) {
        removeRetention(configs);
      }
    }
    if (log.retentionMs() >= 0
        && Long.compareUnsigned(log.localRetentionMs(), log.retentionMs()) > 0) {
      configs.put(TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG, "-2");
    }
    if (log.retentionBytes() >= 0
        && Long.compareUnsigned(log.localRetentionBytes(), log.retentionBytes()) > 0) {
      configs.put(TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG, "-2");
    }
  }

  private static void removeRetention(Map<String, String> configs) {
    configs.put(TopicConfig.RETENTION_MS_CONFIG, "-1");
    configs.put(TopicConfig.RETENTION_BYTES_CONFIG, "-1");
  }
}
