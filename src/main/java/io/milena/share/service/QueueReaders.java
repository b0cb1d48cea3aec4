package io.milena.share.service;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Reader;
import io.milena.broker.retention.ReaderSource;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.TopicImage;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.ShareStateSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Keeps the built-in retention from deleting the incomplete jobs and the dead letters of share
 * groups, however long those have been idle.
 *
 * @param summaries reads the stored state of a share-partition, with a deadline
 * @param nodeConfig the node's static configuration
 */
public record QueueReaders(
    Function<SharePartitionKey, CompletableFuture<ShareStateSummary>> summaries,
    Map<String, String> nodeConfig)
    implements ReaderSource {

  /** The number of states that are read at once. */
  private static final int READS_MAX = 64;

  private record Queue(SharePartitionKey key, TopicPartition partition) {}

  @Override
  public List<Reader> readers(Query query) {
    List<Reader> readers = new ArrayList<>();
    Map<Uuid, List<TopicPartition>> byTopic =
        query.partitions().stream()
            .collect(
                Collectors.groupingBy(each -> {
                  TopicImage topic = query.image().topic(each.topic());
                  return Objects.requireNonNull(topic).id();
                }));
    for (List<TopicPartition> partitions : byTopic.values()) {
      String isEnabled =
          EffectiveConfigs.effectiveTopicValue(
              query.image(),
              nodeConfig,
              partitions.getFirst().topic(),
              TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG);
      if (isEnabled != null && Boolean.parseBoolean(isEnabled.trim())) {
        partitions.forEach(each -> readers.add(Reader.ofDeadLetters(each)));
      }
    }
    List<Queue> queues = new ArrayList<>();
    for (GroupStatus group : query.groups()) {
      for (Uuid topicId : group.shareTopics()) {
        for (TopicPartition each : byTopic.getOrDefault(topicId, List.of())) {
          queues.add(
              new Queue(new SharePartitionKey(group.groupId(), topicId, each.partition()), each));
        }
      }
    }
    for (List<Queue> some : queues.stream().gather(Gatherers.windowFixed(READS_MAX)).toList()) {
      some.stream().map(this::read).toList().forEach(reader -> readers.add(reader.join()));
    }
    return readers;
  }

  /** A queue whose state is unavailable, or not initialized yet, keeps all records. */
  private CompletableFuture<Reader> read(Queue queue) {
    return summaries
        .apply(queue.key())
        .handle((summary, _) ->
            new Reader(
                Reader.Kind.QUEUE,
                queue.key().groupId(),
                queue.partition(),
                summary == null ? 0 : Math.max(0, summary.startOffset())));
  }
}
