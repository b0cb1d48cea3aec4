package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.budget.HeapAccount;
import io.milena.common.budget.TestMemory;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.metadata.image.TopicImage;
import io.milena.network.KafkaServer;
import io.milena.network.NetworkLoop;
import io.milena.network.WireServer;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.settings.ListenAddress;
import io.milena.network.settings.NetworkConfig;
import io.milena.node.Await;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.liveness.PeerLinks;
import io.milena.replication.session.FollowerSessions;
import io.milena.replication.session.LeaderSessions;
import io.milena.replication.session.PeerTraffic;
import io.milena.replication.session.ReplicaFetchSettings;
import io.milena.replication.session.ReplicationThrottle;
import io.milena.replication.session.SessionContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a node that take part in replication: the listener, the leader and follower sides,
 * and replicas without actors. Each node has its own metadata image, so nodes can lag behind each
 * other. Replicas apply image changes immediately.
 */
final class FetchingNode implements MetadataService, ReplicaDirectory, AutoCloseable {
  static final Uuid CLUSTER = new Uuid(7, 7);
  static final ReplicaFetchSettings SETTINGS = new ReplicaFetchSettings(500, 300_000, 100_000, 20);

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** The memory for slow replicas, which is less than the window of one partition can grow to. */
  static final int COPIED_BYTES_MAX = 500_000;

  final int id;
  final PeerTraffic traffic = new PeerTraffic();
  final PeerLinks links = new PeerLinks(Duration.ofMillis(3_600));
  private final Path directory;
  private final Map<TopicPartition, TestReplica> replicas = new ConcurrentHashMap<>();
  private final List<MetadataListener> listeners = new ArrayList<>();
  private final KafkaServer server;
  private final Relay relay;
  private final ReplicationThrottle throttle;
  private final LeaderSessions leading;
  private final FollowerSessions following;
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** The epoch that this node believes its registration has. */
  volatile long nodeEpoch;

  FetchingNode(int id, Path directory) throws IOException {
    this(id, directory, 1);
  }

  FetchingNode(int id, Path directory, int loops) throws IOException {
    NetworkConfig defaults = NetworkConfig.defaults();
    this.id = id;
    this.directory = directory.resolve("node-" + id);
    this.nodeEpoch = id;
    this.throttle = new ReplicationThrottle(id);
    SessionContext context = context(Clock.system());
    this.leading = new LeaderSessions(context);
    this.server =
        KafkaServer.bind(
            List.of(new ListenAddress("PLAINTEXT", "127.0.0.1", 0)),
            List.of(),
            ReplicaFetchServer.apis(leading),
            WireServer.GUARD,
            PeerSecurity.NONE,
            new NetworkConfig(
                loops,
                defaults.sendBufferBytes(),
                defaults.receiveBufferBytes(),
                defaults.backlog(),
                defaults.requestMaxBytes(),
                defaults.queuedRequestMaxBytes(),
                defaults.idleMaxMs(),
                defaults.connections()),
            TestMemory.ofProcess(),
            Clock.system());
    this.following =
        new FollowerSessions(
            context,
            () -> nodeEpoch,
            SETTINGS,
            HeapAccount.of(COPIED_BYTES_MAX),
            new ReplicaFetchClient(context, SETTINGS, server.loops()));
    listeners.add(this::updateReplicas);
    listeners.add(throttle);
    listeners.add(leading);
    listeners.add(following);
    server.start();
    this.relay = new Relay(server.ports().get("PLAINTEXT"));
  }

  SessionContext context(Clock clock) {
    return new SessionContext(id, CLUSTER, this, this, throttle, traffic, links, clock);
  }

  /** Returns the port that other nodes connect to. */
  int port() {
    return relay.port();
  }

  /** Returns the relay that the followers' connections pass through. */
  Relay relay() {
    return relay;
  }

  ReplicationThrottle throttle() {
    return throttle;
  }

  NetworkLoop loop() {
    return server.loops().getFirst();
  }

  LeaderSessions leading() {
    return leading;
  }

  /** Returns the registration record of a node. */
  static MetadataRecord registered(int id, long nodeEpoch, int port) {
    return registered(id, nodeEpoch, port, Optional.empty());
  }

  static MetadataRecord registered(int id, long nodeEpoch, int port, Optional<String> rack) {
    return new MetadataRecord.NodeRegistered(
        new NodeImage(
            id,
            new Uuid(1, id),
            nodeEpoch,
            List.of(new NodeImage.Endpoint("PLAINTEXT", "127.0.0.1", port, "PLAINTEXT")),
            new NodeImage.ClusterAddress("127.0.0.1", 1),
            rack,
            List.of(),
            false,
            false,
            false,
            Map.of(),
            0,
            NodeRole.COMBINED));
  }

  /** Returns the record of a replica set whose assigned replicas are all in sync. */
  static MetadataRecord led(int setId, List<Integer> nodes, int leader, int epoch) {
    return new MetadataRecord.ReplicaSetChanged(
        TestReplicaSets.of(setId, nodes, leader, epoch, nodes).partitionEpoch(epoch).build());
  }

  /** Applies records to this node's metadata image. */
  synchronized void apply(MetadataRecord... records) {
    MetadataReplay.Applied applied =
        MetadataReplay.apply(image, image.appliedIndex() + 1, List.of(records));
    image = applied.image();
    listeners.forEach(listener -> listener.onImage(applied.delta(), image));
  }

  private void updateReplicas(MetadataDelta delta, MetadataImage newImage) {
    for (TopicImage topic : newImage.topicsByName().values()) {
      topic
          .partitions()
          .forEach(partition -> {
            ReplicaSetImage set = newImage.replicaSetOf(partition);
            if (set.replicas().contains(id)) {
              TestReplica replica =
                  replicas.computeIfAbsent(
                      new TopicPartition(topic.name(), partition.partition()),
                      key -> new TestReplica(id, directory, key, topic.id()));
              if (set.leader() == id) {
                replica.lead(set.leaderEpoch(), set.replicas(), set.isr());
              } else if (set.leader() < 0) {
                replica.stepDown(set.leaderEpoch());
              } else {
                replica.follow(set.leaderEpoch(), set.leader());
              }
            }
          });
    }
    replicas.keySet().removeIf(key -> newImage.topicsByName().get(key.topic()) == null);
  }

  TestReplica replica(String topic, int partition) {
    return java.util.Objects.requireNonNull(replicas.get(new TopicPartition(topic, partition)));
  }

  @Override
  public @Nullable Replica find(TopicPartition partition) {
    return replicas.get(partition);
  }

  @Override
  public Collection<? extends Replica> all() {
    return replicas.values();
  }

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void subscribe(MetadataListener listener) {
    listeners.add(listener);
  }

  /** Waits until a condition holds. */
  static void await(String description, BooleanSupplier condition) {
    Await.await(description).pollInterval(Duration.ofMillis(1)).until(condition::getAsBoolean);
  }

  @Override
  public void close() throws IOException {
    following.close();
    relay.close();
    assertThat(server.stop(1_000)).succeedsWithin(DEADLINE);
    assertThat(server.metrics().bufferBytesUsed()).as("memory still held").isZero();
    assertThat(leading.sessionCount()).isZero();
    replicas.values().forEach(replica -> assertThat(replica.listenerCount()).isZero());
    replicas.values().forEach(TestReplica::close);
  }
}
