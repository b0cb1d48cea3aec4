package io.milena.share.cli;

import io.milena.broker.operations.GroupAccess;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.groups.AdminGroupAccess;
import io.milena.cli.groups.GroupReports;
import io.milena.common.Ranges;
import io.milena.common.notation.Utf8;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.share.Redrive;
import io.milena.share.Redriver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** Reads single records from the partitions of a share group, and appends redriven batches. */
final class SourcePartitions implements Redriver.Partitions, AutoCloseable {

  /** A seek waits for the pending fetch, and a deleted offset must not skip to the log end. */
  static final Map<String, String> CONSUMER_SETTINGS =
      Map.of(
          ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
          "10",
          ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
          "earliest");

  /** Offsets that are at most this far apart are read without a seek. */
  private static final int GAP_MAX = 500;

  private final Connection connection;
  private final Admin admin;
  private final GroupAccess groups;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Map<TopicPartition, BlockingPeerConnection> leaders = new HashMap<>();

  SourcePartitions(Connection connection, Admin admin, Output output) {
    this.groups = new AdminGroupAccess(connection, admin, output);
    this.connection = connection;
    this.admin = admin;
    this.consumer = connection.consumer(CONSUMER_SETTINGS);
  }

  static SimpleRecord simple(ConsumerRecord<byte[], byte[]> record) {
    return new SimpleRecord(
        record.timestamp(), record.key(), record.value(), record.headers().toArray());
  }

  @Override
  public Redriver.@Nullable SourceTopic topic(String name) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    try {
      TopicDescription topic = describe(name);
      Config config =
          Failures.await(
              admin.describeConfigs(List.of(resource)).values().get(resource),
              "read the configuration of topic '" + name + "'");
      return new Redriver.SourceTopic(
          topic.topicId(),
          topic.partitions().size(),
          config.get(TopicConfig.CLEANUP_POLICY_CONFIG).value());
    } catch (CliException e) {
      if (Failures.isNotFound(e)) {
        return null;
      }
      throw new ApiException(e.getMessage(), e);
    }
  }

  @Override
  public Set<TopicPartition> consumedBy(String group) {
    try {
      return groups.startOffsets(group).keySet();
    } catch (CliException e) {
      throw new ApiException(e.getMessage(), e);
    }
  }

  /** Returns the address of a partition's leader, or throws an {@link ApiException}. */
  InetSocketAddress leader(TopicPartition partition) {
    Node leader;
    try {
      List<TopicPartitionInfo> all = describe(partition.topic()).partitions();
      leader = partition.partition() < all.size() ? all.get(partition.partition()).leader() : null;
    } catch (CliException e) {
      throw new ApiException(e.getMessage(), e);
    }
    if (leader == null || leader.isEmpty()) {
      throw new ApiException(partition + " has no leader");
    }
    return GroupReports.addressOf(leader);
  }

  private TopicDescription describe(String name) {
    return Failures.await(
        admin.describeTopics(List.of(name)).topicNameValues().get(name),
        "describe topic '" + Utf8.printable(name) + "'");
  }

  @Override
  public void read(
      TopicPartition partition, NavigableSet<Long> offsets, BiConsumer<Long, SimpleRecord> reader) {
    try {
      long logStart = consumer.beginningOffsets(List.of(partition)).getOrDefault(partition, 0L);
      long logEnd = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
      NavigableSet<Long> rest = new TreeSet<>(offsets.subSet(logStart, Math.max(logStart, logEnd)));
      while (!rest.isEmpty()) {
        long last = Objects.requireNonNull(rest.floor(rest.first() + GAP_MAX));
        Ranges.read(
            consumer,
            partition,
            rest.first(),
            last + 1,
            record -> {
              if (rest.remove(record.offset())) {
                reader.accept(record.offset(), simple(record));
              }
            });
        rest.headSet(last, true).clear();
      }
    } catch (KafkaException e) {
      throw new ApiException(e.getMessage(), e);
    }
  }

  /** Sends the request itself, because a Kafka producer cannot mark a batch as redriven. */
  @Override
  public long append(TopicPartition partition, MemoryRecords batch) {
    int timeoutMs = (int) connection.timeout().toMillis();
    try {
      BlockingPeerConnection leader = leaders.get(partition);
      if (leader == null) {
        leader = connection.privateClient().connect(leader(partition), timeoutMs);
        leaders.put(partition, leader);
      }
      ProduceRequestData request = Redrive.request(partition, batch, timeoutMs);
      return Redrive.baseOffset(
          (ProduceResponseData)
              leader.call(
                  null,
                  ApiKeys.PRODUCE,
                  Redrive.PRODUCE_VERSION,
                  "milena-cli",
                  request,
                  BlockingPeerConnection.deadlineIn(timeoutMs)));
    } catch (IOException e) {
      throw new NetworkException(e.getMessage(), e);
    }
  }

  /** Closes the connections for appending. The next append looks up the current leader. */
  void disconnect() {
    leaders.values().forEach(BlockingPeerConnection::close);
    leaders.clear();
  }

  @Override
  public void close() {
    disconnect();
    consumer.close();
  }
}
