package io.milena.storage.batch;

import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.TimestampType;

/**
 * The topic configuration of a log, with Kafka's names and defaults, plus Milena's {@code
 * durability}. Sizes are in bytes and times in milliseconds.
 *
 * @param segmentBytes {@code segment.bytes}: roll before the active segment would grow beyond it
 * @param segmentMs {@code segment.ms}: roll when the active segment is older, by record timestamps
 * @param segmentJitterMs {@code segment.jitter.ms}: the maximum random jitter subtracted from
 *     {@code segmentMs}
 * @param segmentIndexBytes {@code segment.index.bytes}: size at which an index is full, and the
 *     segment rolls
 * @param indexIntervalBytes {@code index.interval.bytes}: log bytes between two index entries
 * @param retentionMs {@code retention.ms}; -1 for unlimited
 * @param isRetentionBuiltIn whether no setting gives {@code retentionMs}. A log then does not apply
 *     it on its own, because it counts from the append and waits for the readers.
 * @param retentionBytes {@code retention.bytes}; -1 for unlimited
 * @param localRetentionMs {@code local.retention.ms} of a tiered log, with -2 resolved
 * @param localRetentionBytes {@code local.retention.bytes} of a tiered log, with -2 resolved
 * @param compact whether {@code cleanup.policy} contains compact
 * @param delete whether {@code cleanup.policy} contains delete
 * @param flushMessages {@code flush.messages}: the number of unflushed records at which an append
 *     is acknowledged only after a flush
 * @param flushMs {@code flush.ms}: time a record may stay unflushed
 * @param maxMessageBytes {@code max.message.bytes}: size of the largest batch accepted
 * @param maxDecompressedBytes {@code max.decompressed.message.bytes}: size of the largest record
 *     accepted in a compressed batch, after decompression
 * @param timestampType {@code message.timestamp.type}
 * @param timestampBeforeMaxMs {@code message.timestamp.before.max.ms}
 * @param timestampAfterMaxMs {@code message.timestamp.after.max.ms}
 * @param compressionType {@code compression.type}: producer, uncompressed, gzip, snappy, lz4, zstd
 * @param compressionGzipLevel {@code compression.gzip.level}
 * @param compressionLz4Level {@code compression.lz4.level}
 * @param compressionZstdLevel {@code compression.zstd.level}
 * @param minCompactionLagMs {@code min.compaction.lag.ms}
 * @param maxCompactionLagMs {@code max.compaction.lag.ms}
 * @param deleteRetentionMs {@code delete.retention.ms}
 * @param minCleanableDirtyRatio {@code min.cleanable.dirty.ratio}
 * @param fileDeleteDelayMs {@code file.delete.delay.ms}: how long a deleted segment stays readable
 * @param preallocate {@code preallocate}; accepted, but has no effect
 * @param durability when an append may be acknowledged; {@code flush.messages=1} implies {@code
 *     FSYNC}
 * @param producerExpirationMs {@code producer.id.expiration.ms}, a node setting: how long the state
 *     of an idle producer is retained
 */
public record LogConfig(
    int segmentBytes,
    long segmentMs,
    long segmentJitterMs,
    int segmentIndexBytes,
    int indexIntervalBytes,
    long retentionMs,
    boolean isRetentionBuiltIn,
    long retentionBytes,
    long localRetentionMs,
    long localRetentionBytes,
    boolean compact,
    boolean delete,
    long flushMessages,
    long flushMs,
    int maxMessageBytes,
    int maxDecompressedBytes,
    TimestampType timestampType,
    long timestampBeforeMaxMs,
    long timestampAfterMaxMs,
    String compressionType,
    int compressionGzipLevel,
    int compressionLz4Level,
    int compressionZstdLevel,
    long minCompactionLagMs,
    long maxCompactionLagMs,
    long deleteRetentionMs,
    double minCleanableDirtyRatio,
    long fileDeleteDelayMs,
    boolean preallocate,
    Durability durability,
    long producerExpirationMs) {

  /** The name of the Milena-specific durability setting. */
  public static final String DURABILITY_CONFIG = "durability";

  /** The name of the producer expiration setting, which applies to a node rather than a topic. */
  public static final String PRODUCER_EXPIRATION_CONFIG = "producer.id.expiration.ms";

  /** The name under which {@link #of} receives {@link #isRetentionBuiltIn}. It is no setting. */
  public static final String RETENTION_BUILT_IN = "internal.retention.built.in";

  /** The condition under which an append may be acknowledged. */
  public enum Durability {
    /** The batch is in the page cache, and replication provides durability, as in Kafka. */
    REPLICATED,
    /** The batch has been synced to disk. */
    FSYNC
  }

  /** Kafka's setting for tests, which overrides {@code segment.bytes} without its lower limit. */
  private static final String INTERNAL_SEGMENT_BYTES_CONFIG = "internal.segment.bytes";

  /** Kafka's defaults. */
  public static final LogConfig DEFAULTS = of(Map.of());

  /**
   * Parses the configuration of a topic.
   *
   * @param values the effective values by Kafka's names. Missing settings get Kafka's defaults, and
   *     settings that do not apply to a log are ignored.
   * @throws ConfigException if a value is malformed or out of range
   */
  public static LogConfig of(Map<String, String> values) {
    String policy = values.getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "delete");
    long flushMessages =
        longValue(values, TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, Long.MAX_VALUE, 1);
    Durability durability = durability(values.getOrDefault(DURABILITY_CONFIG, "replicated"));
    String segmentBytesName =
        values.get(INTERNAL_SEGMENT_BYTES_CONFIG) == null
            ? TopicConfig.SEGMENT_BYTES_CONFIG
            : INTERNAL_SEGMENT_BYTES_CONFIG;
    boolean delete = contains(policy, TopicConfig.CLEANUP_POLICY_DELETE);
    long retentionMs = longValue(values, TopicConfig.RETENTION_MS_CONFIG, days(7), -1);
    long retentionBytes = longValue(values, TopicConfig.RETENTION_BYTES_CONFIG, -1, Long.MIN_VALUE);
    return new LogConfig(
        intValue(values, segmentBytesName, 1 << 30, 14),
        longValue(values, TopicConfig.SEGMENT_MS_CONFIG, days(7), 1),
        longValue(values, TopicConfig.SEGMENT_JITTER_MS_CONFIG, 0, 0),
        intValue(values, TopicConfig.SEGMENT_INDEX_BYTES_CONFIG, 10 * 1024 * 1024, 4),
        intValue(values, TopicConfig.INDEX_INTERVAL_BYTES_CONFIG, 4096, 0),
        retentionMs,
        Boolean.parseBoolean(values.get(RETENTION_BUILT_IN)),
        retentionBytes,
        localLimit(values, TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG, delete ? retentionMs : -1),
        localLimit(
            values, TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG, delete ? retentionBytes : -1),
        contains(policy, TopicConfig.CLEANUP_POLICY_COMPACT),
        delete,
        flushMessages,
        longValue(values, TopicConfig.FLUSH_MS_CONFIG, Long.MAX_VALUE, 0),
        intValue(values, TopicConfig.MAX_MESSAGE_BYTES_CONFIG, 1024 * 1024 + 12, 0),
        intValue(values, TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG, Integer.MAX_VALUE, 1),
        TimestampType.forName(
            values.getOrDefault(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "CreateTime")),
        longValue(values, TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG, Long.MAX_VALUE, 0),
        longValue(values, TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG, 3_600_000, 0),
        values.getOrDefault(TopicConfig.COMPRESSION_TYPE_CONFIG, "producer"),
        intValue(values, TopicConfig.COMPRESSION_GZIP_LEVEL_CONFIG, -1, -1),
        intValue(values, TopicConfig.COMPRESSION_LZ4_LEVEL_CONFIG, 9, 1),
        intValue(values, TopicConfig.COMPRESSION_ZSTD_LEVEL_CONFIG, 3, Integer.MIN_VALUE),
        longValue(values, TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, 0, 0),
        longValue(values, TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, Long.MAX_VALUE, 1),
        longValue(values, TopicConfig.DELETE_RETENTION_MS_CONFIG, days(1), 0),
        ratio(values),
        longValue(values, TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, 60_000, 0),
        Boolean.parseBoolean(values.getOrDefault(TopicConfig.PREALLOCATE_CONFIG, "false")),
        flushMessages == 1 ? Durability.FSYNC : durability,
        longValue(values, PRODUCER_EXPIRATION_CONFIG, days(1), 1));
  }

  /**
   * Returns the maximum age of the active segment, which is {@code segment.ms}. For a compacted log
   * it is capped at {@code max.compaction.lag.ms}, because only rolled segments can be compacted
   * (KIP-354).
   */
  public long rollMs() {
    return compact ? Math.min(segmentMs, maxCompactionLagMs) : segmentMs;
  }

  /** Returns the age limit that a setting gives the records, or -1 if there is none. */
  public long explicitRetentionMs() {
    return delete && !isRetentionBuiltIn ? retentionMs : -1;
  }

  private static long localLimit(Map<String, String> values, String name, long totalLimit) {
    long limit = longValue(values, name, -2, -2);
    return limit == -2 ? totalLimit : limit;
  }

  private static long days(int days) {
    return days * 86_400_000L;
  }

  private static boolean contains(String policy, String word) {
    for (String part : policy.split(",", -1)) {
      if (part.trim().toLowerCase(Locale.ROOT).equals(word)) {
        return true;
      }
    }
    return false;
  }

  private static int intValue(Map<String, String> values, String name, int preset, int minimum) {
    long value = longValue(values, name, preset, minimum);
    if (value > Integer.MAX_VALUE) {
      throw new ConfigException(name, value, "must be at most " + Integer.MAX_VALUE);
    }
    return (int) value;
  }

  private static long longValue(
      Map<String, String> values, String name, long preset, long minimum) {
    String text = values.get(name);
    if (text == null) {
      return preset;
    }
    long value;
    try {
      value = Long.parseLong(text.trim());
    } catch (NumberFormatException e) {
      throw new ConfigException(name, text, "must be a whole number");
    }
    if (value < minimum) {
      throw new ConfigException(name, text, "must be at least " + minimum);
    }
    return value;
  }

  private static double ratio(Map<String, String> values) {
    String name = TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG;
    String text = values.getOrDefault(name, "0.5");
    try {
      double value = Double.parseDouble(text.trim());
      if (value >= 0 && value <= 1) {
        return value;
      }
    } catch (NumberFormatException e) {
      // falls through to the message below
    }
    throw new ConfigException(name, text, "must be a number from 0 to 1");
  }

  private static Durability durability(String text) {
    return switch (text.trim().toLowerCase(Locale.ROOT)) {
      case "replicated" -> Durability.REPLICATED;
      case "fsync" -> Durability.FSYNC;
      default -> throw new ConfigException(DURABILITY_CONFIG, text, "must be replicated or fsync");
    };
  }
}
