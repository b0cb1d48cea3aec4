import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.ReadStateData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupDescribeResponse;
import org.apache.kafka.common.requests.ShareGroupDescribeRequest;
import org.apache.kafka.common.requests.ShareGroupDescribeResponse;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage.TopicMetadata;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecordSerde;
import org.apache.kafka.coordinator.common.runtime.CoordinatorShard;
import org.apache.kafka.coordinator.common.runtime.CoordinatorShardBuilder;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.coordinator.share.ShareCoordinatorConfig;
import org.apache.kafka.coordinator.share.ShareCoordinatorRecordSerde;
import org.apache.kafka.coordinator.share.ShareCoordinatorShard;
import org.apache.kafka.coordinator.share.generated.ShareUpdateKey;
import org.apache.kafka.coordinator.share.metrics.ShareCoordinatorMetrics;
import org.apache.kafka.server.IntegrationTestUtils;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Loads a node's {@code __consumer_offsets} and {@code __share_group_state} into Kafka's own
 * coordinators, and prints what they contain. Usage: LoadWithKafka.java PORT [QUEUE], where QUEUE
 * names both a share group and its topic. Both internal topics must have one partition.
 *
 * <p>It fails unless Kafka serializes each record to the same bytes again, and describes each
 * consumer group and share group as the node does.
 */
final class LoadWithKafka {

  private static final long LATEST = SnapshotRegistry.LATEST_EPOCH;

  private final int port;
  private final Map<String, Object> client;
  private final CoordinatorMetadataImage image =
      mock(CoordinatorMetadataImage.class, RETURNS_DEEP_STUBS);

  private LoadWithKafka(int port) {
    this.port = port;
    client = Map.of("bootstrap.servers", "127.0.0.1:" + port);
  }

  public static void main(String[] args) throws Exception {
    LoadWithKafka loader = new LoadWithKafka(Integer.parseInt(args[0]));
    Map<String, TopicDescription> topics = loader.describeTopics();
    loader.compareGroups();
    if (args.length == 1) {
      return;
    }
    Uuid topicId = topics.get(args[1]).topicId();
    var records = loader.read(Topic.SHARE_GROUP_STATE_TOPIC_NAME);
    loader.printShareState("complete", records, args[1], topicId);
    loader.printShareState("compacted", compacted(records), args[1], topicId);
  }

  private Map<String, TopicDescription> describeTopics() throws Exception {
    try (Admin admin = Admin.create(client)) {
      var topics = admin.describeTopics(admin.listTopics().names().get()).allTopicNames().get();
      doReturn(Optional.empty()).when(image).topicMetadata(any(Uuid.class));
      for (TopicDescription topic : topics.values()) {
        TopicMetadata metadata = mock(TopicMetadata.class);
        doReturn(topic.name()).when(metadata).name();
        doReturn(topic.partitions().size()).when(metadata).partitionCount();
        doReturn(Optional.of(metadata)).when(image).topicMetadata(topic.topicId());
      }
      return topics;
    }
  }

  private void compareGroups() throws Exception {
    var config =
        new GroupCoordinatorConfig(new AbstractConfig(GroupCoordinatorConfig.CONFIG_DEF, Map.of()));
    GroupCoordinatorShard shard =
        load(
            new GroupCoordinatorShard.Builder(config, mock(GroupConfigManager.class))
                .withAuthorizerPlugin(Optional.empty()),
            new GroupCoordinatorMetrics(),
            new GroupCoordinatorRecordSerde(),
            read(Topic.GROUP_METADATA_TOPIC_NAME));
    for (ListedGroup group : shard.listGroups(List.of(), List.of(), LATEST)) {
      System.out.printf("group %s %s %s%n", group.groupId(), group.groupType(), group.groupState());
      switch (group.groupType()) {
        case "consumer" -> compareConsumerGroup(shard, List.of(group.groupId()));
        case "share" -> compareShareGroup(shard, List.of(group.groupId()));
        default -> {}
      }
    }
  }

  private void compareConsumerGroup(GroupCoordinatorShard shard, List<String> ids)
      throws Exception {
    var request = new ConsumerGroupDescribeRequestData().setGroupIds(ids);
    ConsumerGroupDescribeResponse response =
        IntegrationTestUtils.connectAndReceive(
            new ConsumerGroupDescribeRequest.Builder(request).build(), port);
    var both =
        List.of(
            shard.consumerGroupDescribe(ids, LATEST).getFirst(),
            response.data().groups().getFirst());
    both.forEach(group -> group.members().sort(Comparator.comparing(it -> it.memberId())));
    assertEquals(both.getFirst().toString(), both.getLast().toString());
  }

  private void compareShareGroup(GroupCoordinatorShard shard, List<String> ids) throws Exception {
    var request = new ShareGroupDescribeRequestData().setGroupIds(ids);
    ShareGroupDescribeResponse response =
        IntegrationTestUtils.connectAndReceive(
            new ShareGroupDescribeRequest.Builder(request).build(), port);
    var both =
        List.of(
            shard.shareGroupDescribe(ids, LATEST).getFirst(), response.data().groups().getFirst());
    both.forEach(group -> group.members().sort(Comparator.comparing(it -> it.memberId())));
    assertEquals(both.getFirst().toString(), both.getLast().toString());
  }

  private void printShareState(
      String label, List<ConsumerRecord<byte[], byte[]>> records, String groupId, Uuid topicId) {
    var config =
        new ShareCoordinatorConfig(new AbstractConfig(ShareCoordinatorConfig.CONFIG_DEF, Map.of()));
    ShareCoordinatorShard shard =
        load(
            new ShareCoordinatorShard.Builder(config),
            new ShareCoordinatorMetrics(),
            new ShareCoordinatorRecordSerde(),
            records);
    var partition = new PartitionData().setPartition(0).setLeaderEpoch(Integer.MAX_VALUE);
    var topic = new ReadStateData().setTopicId(topicId).setPartitions(List.of(partition));
    var request =
        new ReadShareGroupStateRequestData().setGroupId(groupId).setTopics(List.of(topic));
    var state =
        shard
            .readStateAndMaybeUpdateLeaderEpoch(request)
            .response()
            .results()
            .getFirst()
            .partitions()
            .getFirst();
    assertEquals(0, state.errorCode(), state.errorMessage());
    System.out.printf(
        "%s state from %d: %s%n",
        label,
        state.startOffset(),
        state.stateBatches().stream()
            .map(it ->
                "%d-%d state %d count %d"
                    .formatted(
                        it.firstOffset(), it.lastOffset(), it.deliveryState(), it.deliveryCount()))
            .toList());
  }

  @SuppressWarnings("unchecked")
  private <S extends CoordinatorShard<CoordinatorRecord>> S load(
      CoordinatorShardBuilder<S, CoordinatorRecord> builder,
      CoordinatorMetrics metrics,
      CoordinatorRecordSerde serde,
      List<ConsumerRecord<byte[], byte[]>> records) {
    S shard =
        (S)
            builder
                .withLogContext(new LogContext())
                .withSnapshotRegistry(new SnapshotRegistry(new LogContext()))
                .withTime(Time.SYSTEM)
                .withTimer(mock(CoordinatorTimer.class))
                .withExecutor(mock(CoordinatorExecutor.class))
                .withCoordinatorMetrics(metrics)
                .withTopicPartition(new TopicPartition(records.getFirst().topic(), 0))
                .build();
    for (var stored : records) {
      CoordinatorRecord record =
          serde.deserialize(
              ByteBuffer.wrap(stored.key()),
              stored.value() == null ? null : ByteBuffer.wrap(stored.value()));
      System.out.println((stored.value() == null ? "tombstone " : "record ") + record.key());
      // Milena appends a slot number to the key of an update, which Kafka does not read.
      int slotBytes = record.key() instanceof ShareUpdateKey ? Integer.BYTES : 0;
      byte[] key = Arrays.copyOf(stored.key(), stored.key().length - slotBytes);
      assertArrayEquals(serde.serializeKey(record), key, record::toString);
      assertArrayEquals(serde.serializeValue(record), stored.value(), record::toString);
      // Kafka never deletes an update, and would fail on its tombstone.
      if (slotBytes == 0 || stored.value() != null) {
        shard.replay(stored.offset(), -1, (short) -1, record);
      }
    }
    shard.onLoaded(image);
    return shard;
  }

  private List<ConsumerRecord<byte[], byte[]>> read(String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(client, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
      }
    }
    return records;
  }

  /** Returns the last record of each key, in the order of the log. */
  private static List<ConsumerRecord<byte[], byte[]>> compacted(
      List<ConsumerRecord<byte[], byte[]>> records) {
    var last = new LinkedHashMap<ByteBuffer, ConsumerRecord<byte[], byte[]>>();
    records.forEach(record -> last.putLast(ByteBuffer.wrap(record.key()), record));
    return List.copyOf(last.values());
  }
}
