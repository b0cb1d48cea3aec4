package io.milena.sql.kafka;

import static java.util.Objects.requireNonNull;

import io.milena.common.budget.RecordLimits;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PrivateClient;
import io.milena.sql.format.SchemaLookup;
import io.milena.sql.model.Definition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * The clients of one user. Every request has that user's permissions. This class is thread-safe,
 * and its methods throw {@link StatementException} if a request fails.
 */
public final class Cluster implements AutoCloseable {

  /** The size in bytes of a producer's buffer, and of the largest batch that it can send. */
  static final int BATCH_SIZE_MAX = 4 << 20;

  static final Duration TIMEOUT = Duration.ofSeconds(30);
  static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  /** How long some nodes may not know a topic that another node has already described. */
  private static final Duration PROPAGATION_TIME = Duration.ofSeconds(5);

  private static final int SAMPLED_PARTITIONS_MAX = 16;

  /** A tree of JSON nodes can be 30 times as large as its text. */
  private static final long SAMPLED_BYTES_MAX = RecordLimits.RECORD_BYTES_MAX / 2;

  private final Map<String, String> settings;
  private final Supplier<PrivateClient> client;
  private final Admin admin;
  private final Producer<byte[], byte[]> producer;
  private final RegistrySchemas schemas;
  private final DeadLetters deadLetters;

  /** The topics that this object has created, with the time by which all nodes know them. */
  private final Map<String, Long> knownByNanos = new ConcurrentHashMap<>();

  /**
   * Creates the clients without waiting for the cluster.
   *
   * @param settings the bootstrap servers and the security settings
   * @param client supplies a client with the user's current credentials
   */
  public Cluster(Map<String, String> settings, Supplier<PrivateClient> client) {
    this.settings = Map.copyOf(settings);
    this.client = client;
    this.schemas =
        new RegistrySchemas(
            settings.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, ""), client);
    Properties adminProperties = properties("admin");
    adminProperties.put(
        CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG, Long.toString(TIMEOUT.toMillis()));
    this.admin = Admin.create(adminProperties);
    Properties producerProperties = producerProperties("writer");
    producerProperties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, Long.toString(TIMEOUT.toMillis()));
    this.producer =
        new KafkaProducer<>(
            producerProperties, new ByteArraySerializer(), new ByteArraySerializer());
    this.deadLetters = new DeadLetters(this);
  }

  /** Returns the client ID by which operators recognize a query, or another use of a client. */
  public static String clientId(String use) {
    return "milena-sql-" + use.replaceAll("[^\\w.-]", "_");
  }

  private Properties properties(String use) {
    Properties properties = Utils.mkProperties(settings);
    properties.put(CommonClientConfigs.CLIENT_ID_CONFIG, clientId(use));
    properties.put(CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, "");
    properties.put(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, "false");
    return properties;
  }

  /** Returns the settings of a consumer that reads committed records and has no group. */
  public Properties consumerProperties(String use) {
    Properties consumer = properties(use);
    consumer.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    consumer.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
    consumer.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    // Closing a consumer waits for its pending fetch.
    consumer.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "250");
    consumer.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, Integer.toString(4 << 20));
    // Flink hands each poll to another thread. The bytes of a fetch already limit the memory.
    consumer.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, "2000");
    return consumer;
  }

  /** Returns the settings of a producer that favors latency and uses little memory. */
  public Properties producerProperties(String use) {
    Properties producer = properties(use);
    producer.put(ProducerConfig.LINGER_MS_CONFIG, "0");
    producer.put(ProducerConfig.BUFFER_MEMORY_CONFIG, Integer.toString(BATCH_SIZE_MAX));
    producer.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, Integer.toString(BATCH_SIZE_MAX));
    return producer;
  }

  /** Creates a consumer that is assigned the given partitions. */
  public KafkaConsumer<byte[], byte[]> consumer(String use, Collection<TopicPartition> partitions) {
    KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            consumerProperties(use), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.assign(partitions);
    return consumer;
  }

  /** Closes a consumer without waiting for its pending fetch. */
  public static void close(KafkaConsumer<?, ?> consumer) {
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }

  /** Connects to a node for a request that Kafka's clients cannot send. */
  BlockingPeerConnection connect(Node node) throws IOException {
    return client
        .get()
        .connect(
            new InetSocketAddress(node.host(), node.port()),
            (int) TIMEOUT.toMillis(),
            Integer.MAX_VALUE);
  }

  Optional<Node> leader(TopicPartition partition) {
    String name = partition.topic();
    TopicDescription topic =
        StatementException.await(
            requireNonNull(admin.describeTopics(List.of(name)).topicNameValues().get(name)),
            "describe topic '" + name + "'");
    return Optional.ofNullable(topic.partitions().get(partition.partition()).leader())
        .filter(node -> !node.isEmpty());
  }

  public String id() {
    return StatementException.await(admin.describeCluster().clusterId(), "describe the cluster");
  }

  public Admin admin() {
    return admin;
  }

  public SchemaLookup schemas() {
    return schemas;
  }

  public DeadLetters deadLetters() {
    return deadLetters;
  }

  /** Writes records, and waits until all of them are acknowledged. */
  public void write(List<ProducerRecord<byte[], byte[]>> records) {
    List<Future<RecordMetadata>> results = records.stream().map(producer::send).toList();
    for (int i = 0; i < results.size(); i++) {
      var _ =
          StatementException.await(
              results.get(i), "write to topic '" + records.get(i).topic() + "'");
    }
  }

  /**
   * Aborts the open transactions whose IDs have a prefix. They would block the consumers of their
   * topics until their timeout.
   */
  public void abortTransactions(String idPrefix) {
    ListTransactionsOptions ongoing =
        new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
    List<String> open =
        StatementException.await(admin.listTransactions(ongoing).all(), "list the transactions")
            .stream()
            .map(TransactionListing::transactionalId)
            .filter(id -> id.startsWith(idPrefix))
            .toList();
    var _ = StatementException.await(admin.fenceProducers(open).all(), "abort the transactions");
  }

  /** Returns the names of the topics that the user can see, except Kafka's internal topics. */
  public Set<String> topicNames() {
    return new TreeSet<>(StatementException.await(admin.listTopics().names(), "list the topics"));
  }

  /** Describes a topic. Returns empty if it does not exist. */
  public Optional<Topic> find(String name) {
    return Optional.ofNullable(find(List.of(name)).get(name));
  }

  /** Describes those of the topics that exist, by name. */
  public Map<String, Topic> find(Collection<String> names) {
    while (true) {
      knownByNanos.values().removeIf(deadline -> System.nanoTime() - deadline >= 0);
      Map<String, Topic> found = describe(names);
      if (names.stream()
          .allMatch(name -> found.containsKey(name) || !knownByNanos.containsKey(name))) {
        return found;
      }
      Utils.sleep(POLL_TIMEOUT.toMillis());
    }
  }

  private Map<String, Topic> describe(Collection<String> names) {
    Map<String, Topic> found = new TreeMap<>();
    admin
        .describeTopics(names, new DescribeTopicsOptions().includeAuthorizedOperations(true))
        .topicNameValues()
        .forEach((name, result) -> {
          try {
            TopicDescription topic =
                StatementException.await(result, "describe topic '" + name + "'");
            found.put(
                name,
                new Topic(
                    name,
                    topic.topicId(),
                    topic.partitions().size(),
                    topic.partitions().getFirst().replicas().size(),
                    topic.authorizedOperations()));
          } catch (StatementException failure) {
            if (!(failure.getCause() instanceof UnknownTopicOrPartitionException)) {
              throw failure;
            }
          }
        });
    return found;
  }

  /** Describes a topic that must exist, and on which the user must be allowed an operation. */
  public Topic require(String name, AclOperation operation) {
    return find(name)
        .orElseThrow(() ->
            new StatementException(
                "Topic '%s' does not exist. SHOW TOPICS lists the topics.".formatted(name)))
        .require(operation);
  }

  /**
   * Checks that the user can still read a topic that a query has begun to read. Its consumer would
   * not notice that the topic was created again, and a table in memory needs no fetch.
   *
   * @param id the topic's ID when the query was created
   */
  public Topic requireUnchanged(String name, String id) {
    Topic topic = require(name, AclOperation.READ);
    if (!topic.id().toString().equals(id)) {
      throw new StatementException(
          "Topic '%s' was deleted and created again, so the query's offsets are invalid. Run the query again, or rebuild its table with CREATE OR REPLACE."
              .formatted(name));
    }
    return topic;
  }

  /** Creates a topic unless it exists, and waits until clients can see it. */
  public Topic ensure(NewTopic topic) {
    Optional<Topic> found = find(topic.name());
    if (found.isPresent()) {
      return found.get();
    }
    try {
      var _ =
          StatementException.await(
              admin.createTopics(List.of(topic)).all(), "create topic '" + topic.name() + "'");
    } catch (StatementException failure) {
      if (!(failure.getCause() instanceof TopicExistsException)) {
        throw failure;
      }
    }
    // The node that describes the topic may not have applied its creation yet.
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (find(topic.name()).isEmpty() && System.nanoTime() - deadlineNanos < 0) {
      Utils.sleep(POLL_TIMEOUT.toMillis());
    }
    knownByNanos.put(topic.name(), System.nanoTime() + PROPAGATION_TIME.toNanos());
    return require(topic.name(), AclOperation.DESCRIBE);
  }

  /** Deletes a topic. */
  public void delete(String name) {
    knownByNanos.remove(name);
    var _ =
        StatementException.await(
            admin.deleteTopics(List.of(name)).all(), "delete topic '" + name + "'");
  }

  /** Deletes the subjects of those parts of a definition whose formats have schemas. */
  public void deleteSubjects(Definition definition) {
    if (definition.keyFormat().hasSchema()) {
      schemas.delete(definition.topic(), true);
    }
    if (definition.valueFormat().hasSchema()) {
      schemas.delete(definition.topic(), false);
    }
  }

  /** Returns the settings of a topic that the user may see. */
  public Map<String, String> config(Topic topic) {
    if (!topic.operations().contains(AclOperation.DESCRIBE_CONFIGS)) {
      String bootstrap = settings.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
      return VisibleSettings.of(topic.name(), client.get(), RegistrySchemas.addresses(bootstrap));
    }
    Map<String, String> config = new HashMap<>();
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
    StatementException.await(
            admin.describeConfigs(List.of(resource)).all(), "describe topic '" + topic.name() + "'")
        .values()
        .forEach(found ->
            found.entries().stream()
                .filter(entry -> isOwnSetting(entry.name(), entry.isDefault()))
                .forEach(entry -> config.put(entry.name(), entry.value())));
    return config;
  }

  /** Returns whether the settings of a topic show that it is compacted. */
  public static boolean isCompacted(Map<String, String> config) {
    return config
        .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
        .contains(TopicConfig.CLEANUP_POLICY_COMPACT);
  }

  /** Returns false for the built-in retention, whose copy would be an explicit limit. */
  static boolean isOwnSetting(String name, boolean isDefault) {
    return !isDefault || !name.equals(TopicConfig.RETENTION_MS_CONFIG);
  }

  /** Returns the last stable offsets, before which all transactions are complete. */
  public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
    return offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
  }

  /** Returns the high watermarks, which also cover the records of open transactions. */
  public Map<TopicPartition, Long> highWatermarks(Collection<TopicPartition> partitions) {
    return offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
  }

  /** Returns the log start offsets. */
  public Map<TopicPartition, Long> startOffsets(Collection<TopicPartition> partitions) {
    return offsets(partitions, OffsetSpec.earliest(), IsolationLevel.READ_COMMITTED);
  }

  private Map<TopicPartition, Long> offsets(
      Collection<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    StatementException.await(
            admin
                .listOffsets(
                    partitions.stream()
                        .distinct()
                        .collect(Collectors.toMap(partition -> partition, _ -> spec)),
                    new ListOffsetsOptions(isolation))
                .all(),
            "list the offsets of a topic")
        .forEach((partition, result) -> offsets.put(partition, result.offset()));
    return offsets;
  }

  /**
   * Returns the first and the last records of some of a topic's partitions that are not empty.
   *
   * @param count the number of records to take from each end of the topic
   */
  public List<ConsumerRecord<byte[], byte[]>> sample(Topic topic, int count) {
    Map<TopicPartition, Long> starts = startOffsets(topic.partitions());
    Map<TopicPartition, Long> ends = endOffsets(topic.partitions());
    int each = Math.ceilDiv(count, Math.min(topic.partitionCount(), SAMPLED_PARTITIONS_MAX));
    Map<TopicPartition, Long> headEnds = new HashMap<>();
    Map<TopicPartition, Long> tailStarts = new HashMap<>();
    for (TopicPartition partition : topic.partitions()) {
      long start = starts.getOrDefault(partition, 0L);
      long end = ends.getOrDefault(partition, 0L);
      if (start < end && headEnds.size() < SAMPLED_PARTITIONS_MAX) {
        headEnds.put(partition, Math.min(end, start + each));
        tailStarts.put(partition, Math.max(Math.min(end, start + each), end - each));
      }
    }
    List<ConsumerRecord<byte[], byte[]>> sample = new ArrayList<>();
    long[] sampledBytes = {0};
    Consumer<ConsumerRecord<byte[], byte[]>> addIfItFits =
        record -> {
          long bytes = (long) record.serializedKeySize() + record.serializedValueSize();
          if (sampledBytes[0] + bytes <= SAMPLED_BYTES_MAX) {
            sampledBytes[0] += bytes;
            sample.add(record);
          }
        };
    KafkaConsumer<byte[], byte[]> consumer = consumer("sample", headEnds.keySet());
    try {
      // In a compacted topic, the first offsets may have no records.
      Map<Integer, Integer> counts = new HashMap<>();
      readUntil(
          consumer,
          headEnds,
          record -> {
            if (counts.merge(record.partition(), 1, Integer::sum) <= each) {
              addIfItFits.accept(record);
            }
          });
      tailStarts.forEach(consumer::seek);
      ends.keySet().retainAll(tailStarts.keySet());
      sampledBytes[0] = 0; // The newest records have their own budget.
      readUntil(consumer, ends, addIfItFits);
    } finally {
      close(consumer);
    }
    // The order of the inferred columns must not depend on the order of the fetches.
    sample.sort(
        Comparator.<ConsumerRecord<byte[], byte[]>>comparingInt(ConsumerRecord::partition)
            .thenComparingLong(ConsumerRecord::offset));
    return sample;
  }

  /** Returns the highest timestamp in some partitions, or -1 if they are empty. */
  public long latestTimestamp(Collection<TopicPartition> partitions) {
    return StatementException.await(
            admin
                .listOffsets(
                    partitions.stream()
                        .collect(Collectors.toMap(each -> each, _ -> OffsetSpec.maxTimestamp())))
                .all(),
            "list the offsets of a topic")
        .values()
        .stream()
        .mapToLong(result -> result.timestamp())
        .max()
        .orElse(-1);
  }

  /** Returns the lowest timestamp of the next record in some partitions, if one of them has any. */
  public OptionalLong nextTimestamp(Map<TopicPartition, Long> positions) {
    KafkaConsumer<byte[], byte[]> consumer = consumer("delay", positions.keySet());
    try {
      positions.forEach(consumer::seek);
      Map<TopicPartition, Long> ends = new HashMap<>(positions);
      ends.replaceAll((_, position) -> position + 1);
      Map<TopicPartition, Long> times = new HashMap<>();
      readUntil(
          consumer,
          ends,
          record ->
              times.putIfAbsent(
                  new TopicPartition(record.topic(), record.partition()), record.timestamp()));
      return times.values().stream().mapToLong(Long::longValue).min();
    } finally {
      close(consumer);
    }
  }

  /** Polls until the consumer has reached the offsets. It may deliver later records too. */
  public static void readUntil(
      KafkaConsumer<byte[], byte[]> consumer,
      Map<TopicPartition, Long> ends,
      Consumer<ConsumerRecord<byte[], byte[]>> action) {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      List<TopicPartition> complete =
          ends.entrySet().stream()
              .filter(end -> consumer.position(end.getKey()) >= end.getValue())
              .map(Map.Entry::getKey)
              .toList();
      if (complete.size() == ends.size()) {
        consumer.resume(complete);
        return;
      }
      consumer.pause(complete);
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
      records.forEach(action);
      if (!records.nextOffsets().isEmpty()) {
        deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
      } else if (System.nanoTime() - deadlineNanos > 0) {
        throw new StatementException(
            "Reading topic '%s' timed out. Check the cluster with 'bin/milena status'."
                .formatted(ends.keySet().iterator().next().topic()));
      }
    }
  }

  @Override
  public void close() {
    try {
      producer.close(Duration.ZERO);
    } finally {
      admin.close(Duration.ZERO);
    }
  }
}
