package io.milena.common;

import java.util.List;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The settings of a topic that determine which records it accepts and keeps. A client cannot
 * interpret the records without them, so any reader or writer of the topic may request them, unless
 * that is denied explicitly.
 */
public final class RecordSettings {

  /** The names of these settings. */
  public static final List<String> NAMES =
      List.of(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          TopicConfig.DELETE_RETENTION_MS_CONFIG,
          TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
          TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
          TopicConfig.RETENTION_MS_CONFIG);

  private RecordSettings() {}
}
