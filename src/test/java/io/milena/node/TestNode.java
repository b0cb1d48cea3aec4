package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.NodeMemory;
import io.milena.feature.Feature;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.network.handler.ApiHandler;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.security.ScramPasswords;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A complete node in this JVM, with factories for standard Java clients that connect to it. The
 * node uses free ports by default.
 */
public final class TestNode implements AutoCloseable {

  /** The value that removes a setting which test nodes have by default. */
  public static final String UNSET = "(unset)";

  private static final int CREATE_ATTEMPTS = 3;

  private final Node node;

  private TestNode(Node node) {
    this.node = node;
  }

  /** Starts a node on a data directory. The settings act like {@code -o} options. */
  public static TestNode start(Path data, Map<String, String> settings) {
    return new TestNode(Node.start(config(data, settings)));
  }

  /** Starts a node with one more feature, through which a test can reach the node's services. */
  static TestNode start(Path data, Map<String, String> settings, Feature extra) {
    List<Feature> features = new ArrayList<>(Features.ALL);
    features.add(extra);
    return new TestNode(Node.start(config(data, settings), features));
  }

  static NodeConfig config(Path data, Map<String, String> settings) {
    Map<String, String> overrides = new HashMap<>();
    overrides.put("group.initial.rebalance.delay.ms", "0");
    overrides.put("offsets.topic.num.partitions", "4");
    overrides.put("transaction.state.log.num.partitions", "4");
    // Move leadership back to a restarted node within 1-2 seconds instead of 10-20.
    overrides.put("leader.imbalance.check.interval.seconds", "1");
    overrides.put("akka.cluster.sharding.rebalance-interval", "1s");
    // Replicas stay where a test put them when a node joins or a disk fills up.
    overrides.put("auto.replica.rebalance.enable", "false");
    // A node must not be fenced because the machine is busy. A node that stops is fenced at once.
    overrides.put("milena.cluster.session.timeout", "10s");
    overrides.put("milena.metadata.voter-timeout", "500ms");
    if (settings.containsKey("milena.cluster.join")) {
      // Topics have the replicas that a test gives them, and stay writable while it stops nodes.
      overrides.put("default.replication.factor", "1");
      overrides.put("min.insync.replicas", "1");
    }
    overrides.putAll(settings);
    overrides.values().removeIf(UNSET::equals);
    return NodeConfig.load(
        new StartOptions(
            data,
            overrides.containsKey("listeners") ? Optional.empty() : Optional.of("127.0.0.1:0"),
            overrides.containsKey("milena.http") ? Optional.empty() : Optional.of("off"),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            overrides));
  }

  public static TestNode start(Path data) {
    return start(data, Map.of());
  }

  public String bootstrap() {
    return node.kafkaAddresses().getFirst().toString();
  }

  /** Returns the node's base URL. Requires the setting {@code milena.http}. */
  public String http() {
    return node.httpUrl().orElseThrow();
  }

  /** Returns the handlers of all Kafka APIs that the node serves. */
  public List<ApiHandler> apis() {
    return node.apis();
  }

  public NodeMemory memory() {
    return node.memory();
  }

  public Node node() {
    return node;
  }

  /** Sets or replaces a user's password for all SCRAM mechanisms. */
  public void setPassword(String user, String password) throws Exception {
    List<MetadataCommand.ScramChange> changes = new ArrayList<>();
    for (ScramMechanism mechanism :
        List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
      changes.add(
          new MetadataCommand.ScramChange(
              user, mechanism, Optional.of(ScramPasswords.credential(mechanism, password))));
    }
    submit(new MetadataCommand.AlterScramCredentials(changes));
  }

  /** Submits a metadata command, and waits until this node has applied it. */
  public void submit(MetadataCommand<?> command) throws Exception {
    node.metadata().service().submit(command).toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  /** Returns whether this node's metadata contains the topic. */
  public boolean knows(String topic) {
    return image().topic(topic) != null;
  }

  /** Starts a new epoch of the same leader for a topic's first partition. */
  public void raiseLeaderEpoch(String topic) throws Exception {
    ReplicaSetImage set = image().replicaSetOf(image().topic(topic).partitions().get(0));
    submit(new MetadataCommand.RaiseLeaderEpoch(set.id(), set.leaderEpoch() + 1));
  }

  /** Returns this node's current metadata. */
  public MetadataImage image() {
    return node.metadata().service().image();
  }

  public Admin admin() {
    return Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap()));
  }

  public KafkaProducer<String, String> producer(Map<String, String> settings) {
    Properties properties = new Properties();
    properties.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap());
    properties.putAll(settings);
    return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
  }

  public KafkaProducer<byte[], byte[]> bytesProducer(Map<String, String> settings) {
    Properties properties = new Properties();
    properties.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap());
    properties.putAll(settings);
    return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
  }

  public KafkaConsumer<String, String> consumer(Map<String, String> settings) {
    return new KafkaConsumer<>(
        consumerSettings(settings), new StringDeserializer(), new StringDeserializer());
  }

  public KafkaConsumer<byte[], byte[]> bytesConsumer(Map<String, String> settings) {
    return new KafkaConsumer<>(
        consumerSettings(settings), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private Properties consumerSettings(Map<String, String> settings) {
    Properties properties = new Properties();
    properties.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap());
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    // A classic member learns of a rebalance from its next heartbeat. The newer protocol rejects
    // this setting.
    if (!"consumer".equalsIgnoreCase(settings.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG))) {
      properties.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, "200");
    }
    properties.putAll(settings);
    return properties;
  }

  /**
   * Creates topics in a cluster, and waits until every node knows them, because a client may send
   * its next request to any node.
   *
   * <p>A request that times out is retried. A busy machine can cause an election in the metadata
   * quorum, which fails a forwarded command with a timeout and leaves its outcome unknown.
   */
  public static void createTopics(Admin admin, Collection<TestNode> nodes, List<NewTopic> topics)
      throws ExecutionException, InterruptedException {
    List<String> names = topics.stream().map(NewTopic::name).toList();
    for (TestNode node : nodes) {
      assertThat(names).as("the names of new topics").noneMatch(node::knows);
    }
    for (int attempt = 1; ; attempt++) {
      try {
        createMissingTopics(admin, topics);
        break;
      } catch (ExecutionException failure) {
        if (attempt == CREATE_ATTEMPTS || !(failure.getCause() instanceof TimeoutException)) {
          throw failure;
        }
      }
    }
    Await.until(
        () -> nodes.stream().allMatch(node -> names.stream().allMatch(node::knows)),
        "every node knows " + names);
  }

  private static void createMissingTopics(Admin admin, List<NewTopic> topics)
      throws ExecutionException, InterruptedException {
    for (KafkaFuture<Void> created : admin.createTopics(topics).values().values()) {
      try {
        created.get();
      } catch (ExecutionException failure) {
        if (!(failure.getCause() instanceof TopicExistsException)) {
          throw failure;
        }
      }
    }
  }

  /** Waits until every node has applied the metadata that any node has applied by now. */
  public static void awaitSameMetadata(Collection<TestNode> nodes) {
    long index = nodes.stream().mapToLong(node -> node.image().appliedIndex()).max().orElseThrow();
    Await.until(
        () -> nodes.stream().allMatch(node -> node.image().appliedIndex() >= index),
        "all nodes have the same metadata");
  }

  /**
   * Stops the nodes of a cluster concurrently. If they stopped one by one, each would hand over its
   * leaderships, and the last would wait for a metadata quorum that no longer exists.
   */
  public static void closeAll(Collection<TestNode> nodes) {
    Executor threads = task -> Thread.ofPlatform().start(task);
    CompletableFuture.allOf(
            nodes.stream()
                .map(node -> CompletableFuture.runAsync(node::close, threads))
                .toArray(CompletableFuture[]::new))
        .join();
  }

  @Override
  public void close() {
    node.stop();
  }
}
