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
import io.milena.share.ResendState;
import io.milena.share.ResendStep;
import io.milena.share.api.ResendMarksApi;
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
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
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
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Gives a redrive access to partitions, with the permissions of the command's user. */
final class SourcePartitions implements Redriver.Partitions, AutoCloseable {

  /** A seek waits for the pending fetch, and a deleted offset must not skip to the log end. */
  static final Map<String, String> CONSUMER_SETTINGS =
      Map.of(
          ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
          "10",
          ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
          "earliest",
          ConsumerConfig.ISOLATION_LEVEL_CONFIG,
          "read_uncommitted");

  /** Offsets that are at most this far apart are read without a seek. */
  private static final int GAP_MAX = 500;

  /** The number of offsets after which a scan checks whether it may stop. */
  private static final int SCAN_STEP = 100_000;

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
    try {
      TopicDescription topic = describe(name);
      return new Redriver.SourceTopic(topic.topicId(), topic.partitions().size());
    } catch (CliException e) {
      if (Failures.isNotFound(e)) {
        return null;
      }
      throw new ApiException(e.getMessage(), e);
    }
  }

  @Override
  public String cleanupPolicy(String topic) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    try {
      return Failures.await(
              admin.describeConfigs(List.of(resource)).values().get(resource),
              "read the configuration of topic '" + topic + "'")
          .get(TopicConfig.CLEANUP_POLICY_CONFIG)
          .value();
    } catch (CliException e) {
      throw new ApiException(e.getMessage(), e);
    }
  }

  @Override
  public List<ResendState> mark(ResendStep step) {
    try {
      return ResendMarksApi.RPC
          .call(
              connection.privateClient(),
              leader(new TopicPartition(step.topic(), step.partition())),
              step,
              (int) connection.timeout().toMillis())
          .before();
    } catch (IOException e) {
      throw new NetworkException(
          "the record of resent letters is unavailable: " + e.getMessage(), e);
    }
  }

  @Override
  public long scan(TopicPartition partition, long fromOffset, Predicate<Redriver.Stored> reader) {
    try {
      long start = consumer.beginningOffsets(List.of(partition)).getOrDefault(partition, 0L);
      long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
      boolean[] needsMore = {true};
      long offset = Math.max(start, fromOffset);
      while (offset < end && needsMore[0]) {
        long stepEnd = Math.min(end, offset + SCAN_STEP);
        Ranges.read(
            consumer,
            partition,
            offset,
            stepEnd,
            record -> needsMore[0] = reader.test(stored(record)));
        offset = stepEnd;
      }
      return offset;
    } catch (KafkaException e) {
      throw new ApiException(e.getMessage(), e);
    }
  }

  private static Redriver.Stored stored(ConsumerRecord<byte[], byte[]> record) {
    return new Redriver.Stored(
        record.offset(),
        Utils.wrapNullable(record.key()),
        record.headers().toArray(),
        () -> Utils.wrapNullable(record.value()));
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
    BlockingPeerConnection leader =
        leaders.computeIfAbsent(partition, it -> connect(it, timeoutMs));
    try {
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

  /** Nothing has been sent if this fails, so the failure is not a retriable one. */
  private BlockingPeerConnection connect(TopicPartition partition, int timeoutMs) {
    try {
      return connection.privateClient().connect(leader(partition), timeoutMs);
    } catch (IOException e) {
      throw new ApiException(e.getMessage(), e);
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
