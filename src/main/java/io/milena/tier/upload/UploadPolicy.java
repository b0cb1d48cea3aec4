package io.milena.tier.upload;

import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.TierImage;
import io.milena.storage.batch.LogConfig;
import io.milena.tier.format.RestorePoint;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;

/**
 * The part of a topic that the bucket holds.
 *
 * @param isTiered whether the topic has {@code remote.storage.enable=true}
 * @param copies whether new records are uploaded
 */
record UploadPolicy(boolean isTiered, boolean copies, LogConfig log) {
  /** The least delay that a short local retention causes, which limits the number of requests. */
  private static final long DELAY_MS_MIN = 30_000;

  static UploadPolicy of(
      MetadataImage image, TopicImage topic, LogConfig log, UploadSettings settings) {
    boolean isTiered = TierConfigs.isTiered(image, topic.name());
    // A restore aborts the open transactions and starts with new producer IDs, so it needs no
    // transaction state.
    boolean copies =
        (isTiered || log.compact() || topic.internal() || settings.copiesAllTopics())
            && !TierConfigs.isCopyDisabled(image, topic.name())
            && !topic.name().equals(Topic.TRANSACTION_STATE_TOPIC_NAME);
    return new UploadPolicy(isTiered, copies, log);
  }

  /** A restored topic is backed up in any case while its older records are only in the bucket. */
  UploadPolicy forPointers(TierImage image, Uuid topicId) {
    return !copies && !isTiered && image.servesFromBucket(topicId)
        ? new UploadPolicy(false, true, log)
        : this;
  }

  /** Returns how long records may wait if no restore point requests their upload. */
  long delayMs(UploadSettings settings) {
    long delayMs = settings.intervalMs() + settings.intervalMs() / 4;
    return isTiered && log.localRetentionMs() >= 0
        ? Math.min(delayMs, Math.max(DELAY_MS_MIN, log.localRetentionMs()))
        : delayMs;
  }

  RestorePoint.Coverage coverage() {
    if (copies) {
      return RestorePoint.Coverage.ALL;
    }
    return isTiered ? RestorePoint.Coverage.UNTIL_COPY_DISABLED : RestorePoint.Coverage.NONE;
  }
}
