import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.milena.metadata.image.TopicImage;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.testing.process.FreePorts;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.LeaderAndIsr;

/**
 * Milena nodes that Kafka's tests can use as a {@link ClusterInstance}. The tests query Kafka's
 * broker objects only for ports, settings and topic metadata. These objects are mocks that read
 * them from the nodes. All requests go to the nodes over sockets.
 */
final class RequestTestCluster implements AutoCloseable {

  private final Path directory;
  private final Map<String, String> settings;
  private final Map<Integer, Integer> ports = new TreeMap<>();
  private final Map<Integer, TestNode> running = new TreeMap<>();

  RequestTestCluster(Path directory, Map<String, String> settings) {
    this.directory = directory;
    this.settings = settings;
  }

  /** Starts the nodes, and lowers the given features. */
  ClusterInstance start(int nodeCount, Map<String, Short> features) throws Exception {
    Map<Integer, KafkaBroker> brokers = new TreeMap<>();
    for (int id = 1; id <= nodeCount; id++) {
      ports.put(id, FreePorts.next());
      startNode(id);
      brokers.put(id, broker(id));
    }
    try (Admin admin = admin()) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == nodeCount, "all nodes");
      for (var feature : features.entrySet()) {
        var update =
            new FeatureUpdate(feature.getValue(), FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
        admin
            .updateFeatures(Map.of(feature.getKey(), update), new UpdateFeaturesOptions())
            .all()
            .get();
      }
    }
    return instance(brokers);
  }

  private TestNode startNode(int id) {
    Map<String, String> all = new HashMap<>(settings);
    all.putAll(identity(id));
    if (id > 1) {
      all.put("milena.cluster.join", address(1));
    }
    return running.put(id, TestNode.start(directory.resolve("node" + id), all));
  }

  private Map<String, String> identity(int id) {
    return Map.of("node.id", Integer.toString(id), "listeners", "PLAINTEXT://" + address(id));
  }

  private String address(int id) {
    return "127.0.0.1:" + ports.get(id);
  }

  private Admin admin() {
    return Admin.create(Map.<String, Object>of("bootstrap.servers", address(1)));
  }

  private ClusterInstance instance(Map<Integer, KafkaBroker> brokers) throws Exception {
    ClusterInstance cluster =
        mock(
            ClusterInstance.class,
            call -> {
              throw new UnsupportedOperationException(call.getMethod().toString());
            });
    doReturn(brokers).when(cluster).brokers();
    doReturn(Map.of(0, controller())).when(cluster).controllers();
    doReturn(Set.of(0)).when(cluster).controllerIds();
    doReturn(List.copyOf(ports.values())).when(cluster).brokerBoundPorts();
    doReturn(address(1)).when(cluster).bootstrapServers();
    doReturn(new ListenerName("PLAINTEXT")).when(cluster).clientListener();
    doAnswer(_ -> admin()).when(cluster).admin();
    doAnswer(call -> startNode(call.getArgument(0))).when(cluster).startBroker(anyInt());
    doAnswer(
            call -> {
              running.remove(call.<Integer>getArgument(0)).close();
              return null;
            })
        .when(cluster)
        .shutdownBroker(anyInt());
    doAnswer(
            call -> {
              Optional<Integer> expected = Optional.of(call.getArgument(1));
              Await.until(
                  () -> partitionCount(1, call.getArgument(0)).equals(expected), "the topic");
              return null;
            })
        .when(cluster)
        .waitTopicCreation(any(), anyInt());
    return cluster;
  }

  private ControllerServer controller() {
    ControllerServer controller = mock(ControllerServer.class, RETURNS_DEEP_STUBS);
    when(controller.controller().findAllTopicIds(any()))
        .thenAnswer(_ -> {
          try (Admin admin = admin()) {
            return CompletableFuture.completedFuture(
                admin.listTopics().listings().get().stream()
                    .collect(Collectors.toMap(TopicListing::name, TopicListing::topicId)));
          }
        });
    return controller;
  }

  private KafkaBroker broker(int id) {
    Map<String, String> all = new HashMap<>(settings);
    all.putAll(identity(id));
    all.put("process.roles", "broker");
    all.put("controller.listener.names", "CONTROLLER");
    all.put("controller.quorum.bootstrap.servers", "127.0.0.1:1");
    KafkaConfig config = KafkaConfig.fromProps(Utils.mkProperties(all), false);

    BrokerServer broker = mock(BrokerServer.class, RETURNS_DEEP_STUBS);
    when(broker.config()).thenReturn(config);
    when(broker.boundPort(any())).thenReturn(ports.get(id));
    when(broker.socketServer().boundPort(any())).thenReturn(ports.get(id));
    when(broker.groupCoordinator().groupMetadataTopicConfigs())
        .thenReturn(Map.of("cleanup.policy", "compact"));
    when(broker.metadataCache().numPartitions(any()))
        .thenAnswer(call -> partitionCount(id, call.getArgument(0)));
    when(broker.metadataCache().getLeaderAndIsr(any(), anyInt()))
        .thenAnswer(call -> {
          int leader = leader(call.getArgument(0), call.getArgument(1));
          return Optional.of(mock(LeaderAndIsr.class, _ -> leader));
        });
    return broker;
  }

  private Optional<Integer> partitionCount(int id, String name) {
    TopicImage topic = running.get(id).image().topic(name);
    return Optional.ofNullable(topic).map(it -> it.partitions().size());
  }

  private int leader(String topic, int partition) throws Exception {
    try (Admin admin = admin()) {
      return Await.await("the leader")
          .until(
              () ->
                  admin
                      .describeTopics(List.of(topic))
                      .allTopicNames()
                      .get()
                      .get(topic)
                      .partitions()
                      .get(partition)
                      .leader(),
              leader -> leader != null && !leader.isEmpty())
          .id();
    }
  }

  @Override
  public void close() {
    TestNode.closeAll(running.values());
  }
}
