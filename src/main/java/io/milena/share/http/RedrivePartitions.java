package io.milena.share.http;

import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import io.milena.http.group.ShareGroups;
import io.milena.http.records.FeedLog;
import io.milena.http.stream.Feeds;
import io.milena.metadata.config.DeadLetterTopics;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.security.quota.QuotaType;
import io.milena.share.Redrive;
import io.milena.share.Redriver;
import io.milena.share.ResendState;
import io.milena.share.ResendStep;
import io.milena.share.api.ResendMarksApi;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Gives a redrive access to partitions on any node, with the permissions of an HTTP client. */
record RedrivePartitions(
    KafkaApis apis,
    Feeds feeds,
    ResendMarksApi marks,
    MetadataImage image,
    Map<String, String> nodeConfig)
    implements Redriver.Partitions {

  private static final int PRODUCE_TIMEOUT_MS = 30_000;

  /** How long a check for later records may read, so that the client still gets a response. */
  private static final long SCAN_NANOS_MAX = 20_000_000_000L;

  private static final long SCAN_STEP_BYTES = 8 * 1024 * 1024;

  @Override
  public Redriver.@Nullable SourceTopic topic(String name) {
    apis.client().require(AclOperation.DESCRIBE, ResourceType.TOPIC, name);
    TopicImage topic = image.topic(name);
    return topic == null ? null : new Redriver.SourceTopic(topic.id(), topic.partitions().size());
  }

  @Override
  public String cleanupPolicy(String topic) {
    return topicValue(topic, TopicConfig.CLEANUP_POLICY_CONFIG);
  }

  @Override
  public List<ResendState> mark(ResendStep step) {
    return await(marks.apply(apis.client(), step));
  }

  /** Returns whether a share group's letters of a source belong in a topic. */
  boolean isDeadLetterTopicOf(String group, String source, String topic) {
    Map<String, String> overrides =
        image.overrides(new ConfigResource(ConfigResource.Type.GROUP, group));
    return topic.equals(DeadLetterTopics.of(source))
        || topic.equals(overrides.getOrDefault(GroupConfigDefinitions.DLQ_TOPIC, "").trim());
  }

  /** Returns whether share groups may write their dead letters to a topic. */
  boolean isDeadLetterTopic(String topic) {
    return Boolean.parseBoolean(
        topicValue(topic, TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG));
  }

  private String topicValue(String topic, String name) {
    return String.valueOf(EffectiveConfigs.effectiveTopicValue(image, nodeConfig, topic, name))
        .trim();
  }

  @Override
  public Set<TopicPartition> consumedBy(String group) {
    apis.client().require(AclOperation.DESCRIBE, ResourceType.GROUP, group);
    return await(new ShareGroups(apis).startOffsets(group)).keySet();
  }

  @Override
  public void read(
      TopicPartition partition, NavigableSet<Long> offsets, BiConsumer<Long, SimpleRecord> reader) {
    FeedLog log = logOf(partition);
    try {
      log.readEach(
          new TreeSet<>(offsets.subSet(log.start(), log.end())),
          record -> reader.accept(record.offset(), copy(record)));
    } catch (HttpFailure unreadable) {
      throw new ApiException(unreadable.getMessage(), unreadable);
    }
  }

  private FeedLog logOf(TopicPartition partition) {
    apis.client().require(AclOperation.READ, ResourceType.TOPIC, partition.topic());
    TopicImage topic = Objects.requireNonNull(image.topic(partition.topic()));
    return await(FeedLog.of(apis, feeds, topic, List.of(partition), false)).getFirst();
  }

  @Override
  public long scan(TopicPartition partition, long fromOffset, Predicate<Redriver.Stored> reader) {
    FeedLog log = logOf(partition);
    long startNanos = apis.clock().monotonicNanos();
    boolean[] needsMore = {true};
    Predicate<Record> each =
        record -> {
          needsMore[0] =
              reader.test(
                  new Redriver.Stored(
                      record.offset(), record.key(), record.headers(), record::value));
          return needsMore[0];
        };
    long offset = Math.max(fromOffset, log.start());
    try {
      while (offset < log.end() && needsMore[0]) {
        if (apis.clock().monotonicNanos() - startNanos > SCAN_NANOS_MAX) {
          throw new ApiException("there are too many for one request: use the command line");
        }
        offset = log.read(offset, log.end(), SCAN_STEP_BYTES, each).reached();
      }
    } catch (HttpFailure unreadable) {
      throw new ApiException(unreadable.getMessage(), unreadable);
    }
    return offset;
  }

  /** Copies a record, whose buffers would otherwise retain the whole chunk that was read. */
  static SimpleRecord copy(Record record) {
    return new SimpleRecord(
        record.timestamp(),
        Utils.toNullableArray(record.key()),
        Utils.toNullableArray(record.value()),
        record.headers());
  }

  @Override
  public long append(TopicPartition partition, MemoryRecords batch) {
    int leader = apis.leader(partition).orElseThrow(() -> new ApiException("it has no leader"));
    apis.count(QuotaType.PRODUCER_BYTE_RATE, batch.sizeInBytes());
    ProduceRequestData request = Redrive.request(partition, batch, PRODUCE_TIMEOUT_MS);
    return Redrive.baseOffset(
        await(
            apis.callAt(
                leader,
                ApiKeys.PRODUCE,
                Redrive.PRODUCE_VERSION,
                request,
                ProduceResponseData.class)));
  }

  private static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException wrapped) {
      Throwable failure = Errors.maybeUnwrapException(wrapped);
      throw failure instanceof ApiException known
          ? known
          : new UnknownServerException(failure.getMessage(), failure);
    }
  }
}
