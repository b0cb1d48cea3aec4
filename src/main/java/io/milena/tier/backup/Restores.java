package io.milena.tier.backup;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.batch.LogConfig;
import io.milena.tier.format.RestorePoint;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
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

  private final BackupContext context;

  public Restores(BackupContext context) {
    this.context = context;
  }

  /**
   * Begins the restore of a new cluster, which {@link BackupLeader} continues.
   *
   * @param request identifies the operator's request
   * @param nodes the number of nodes to wait for
   */
  public CompletableFuture<Void> begin(RestorePlan plan, String request, int nodes) {
    return new TierCommand.BeginRestore(
            new TierState.Restore(request, plan.object(), nodes, false),
            plan.point().nextProducerId() + PRODUCER_ID_MARGIN)
        .submit(context.metadata());
  }

  /** Creates whatever the cluster still lacks, and ends the restore. */
  CompletableFuture<Void> complete(ObjectId source) {
    return context
        .async(() -> context.bucket().read(source, RestorePoint::read))
        .thenCompose(point -> {
          // ACLs precede the topics, and groups follow them, because coordinators drop the share
          // state of unknown topics.
          CompletableFuture<Void> done =
              context.async(() -> settingsOf(point)).thenCompose(this::restoreSettings);
          for (RestorePoint.SavedTopic topic :
              point.topics().stream()
                  .sorted(Comparator.comparing(each -> Topic.isInternal(each.name())))
                  .toList()) {
            done =
                done.thenComposeAsync(
                    _ ->
                        context.metadata().image().topic(topic.id()) != null
                            ? CompletableFuture.completedFuture(null)
                            : create(
                                source,
                                point,
                                topic,
                                newTopic(topic, topic.name(), false),
                                topic.id()),
                    context.executor());
          }
          return done.thenCompose(_ -> new TierCommand.EndRestore().submit(context.metadata()))
              .thenRun(() ->
                  LOG.info(
                      "Restored {} topic(s) as of {}",
                      point.topics().size(),
                      Instant.ofEpochMilli(point.timeMs())));
        });
  }

  /** A user that the new cluster already has, such as its admin, keeps the new password. */
  private List<MetadataRecord> settingsOf(RestorePoint point) throws IOException {
    List<MetadataRecord> records = new ArrayList<>(point.settings());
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
   * has its records.
   *
   * @param target the name of the new topic
   * @param targetId an unused topic ID
   * @param isWithoutRetention whether to remove the limits on the age and the size of the topic
   * @param check validates the new topic, and fails to prevent its creation
   * @return up to when the records are complete
   */
  public CompletableFuture<String> restoreTopic(
      String name,
      long atMs,
      String target,
      Uuid targetId,
      boolean isWithoutRetention,
      Function<MetadataCommand.NewTopic, CompletionStage<?>> check) {
    return context
        .async(() -> {
          for (TierState.Point each :
              context.state().points().reversed().stream()
                  .filter(point -> point.timeMs() <= atMs)
                  .toList()) {
            RestorePoint point = context.bucket().read(each.object(), RestorePoint::read);
            for (RestorePoint.SavedTopic topic : point.topics()) {
              if (topic.name().equals(name)
                  && !topic.internal()
                  && topic.coverage() != RestorePoint.Coverage.NONE) {
                var created = newTopic(topic, target, isWithoutRetention);
                return check
                    .apply(created)
                    .thenCompose(_ -> create(each.object(), point, topic, created, targetId))
                    .thenApply(_ -> RestorePlan.completeness(point, topic));
              }
            }
          }
          throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception(
              "no retained restore point up to that time has the records of topic '%s': 'bin/milena tier' shows what is backed up"
                  .formatted(name));
        })
        .thenCompose(result -> result);
  }

  private CompletableFuture<Void> create(
      ObjectId source,
      RestorePoint point,
      RestorePoint.SavedTopic topic,
      MetadataCommand.NewTopic created,
      Uuid id) {
    // A downloaded log is backed up again, so that it does not depend on the original.
    List<TierPointer> pointers =
        topic.partitions().stream()
            .map(each -> each.tiered() ? each : TierPointer.NONE.withSeed(each.seed()))
            .toList();
    return new TierCommand.RestoreTopic(
            source, created, id, point.leaderEpoch() + LEADER_EPOCH_MARGIN, pointers)
        .submit(context.metadata());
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
          if (!value.equals(defaults.get(setting))) {
            configs.putIfAbsent(setting, value);
          }
        });
    if (topic.partitions().getFirst().tiered()) {
      makeTiered(configs, LogConfig.of(topic.inherited()));
    } else {
      configs.remove(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG);
    }
    if (isWithoutRetention) {
      configs.put(TopicConfig.RETENTION_MS_CONFIG, "-1");
      configs.put(TopicConfig.RETENTION_BYTES_CONFIG, "-1");
    }
    int replicas = Math.min(topic.replicationFactor(), CordonedDirs.uncordonedNodes(image).size());
    return new MetadataCommand.NewTopic(
        name, topic.partitions().size(), replicas, Map.of(), configs, topic.internal());
  }

  /**
   * The local limits of a topic that was only backed up have never been in effect, and may be
   * invalid.
   */
  private static void makeTiered(Map<String, String> configs, LogConfig log) {
    if (!Boolean.parseBoolean(configs.put(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "true"))) {
      configs.remove(TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG);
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
}
