package kafka.server;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static kafka.server.Fakes.fake;
import static kafka.server.Fakes.fakeResult;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.quota.QuotaFactory;
import org.mockito.stubbing.Answer;
import scala.Option;

/**
 * Replaces Kafka's controller. It passes its settings on to the nodes, and reads their metadata.
 */
public class ControllerServer {
  private final SharedServer shared;
  private final Cluster cluster;

  public ControllerServer(
      SharedServer shared, KafkaConfigSchema schema, BootstrapMetadata bootstrap)
      throws IOException {
    this.shared = shared;
    cluster = Cluster.of(shared);
    cluster.addController(config(), bootstrap);
    shared.raftManager_$eq(fake(KafkaRaftManager.class, Map.of()));
  }

  public void startup() throws Exception {
    cluster.onControllerStart(config().nodeId());
  }

  public void shutdown() throws Exception {
    cluster.onControllerStop(config().nodeId());
  }

  public void awaitShutdown() {}

  public SharedServer sharedServer() {
    return shared;
  }

  public KafkaConfig config() {
    return shared.controllerConfig();
  }

  public String clusterId() {
    return cluster.nodes().clusterId();
  }

  /** The harness passes this port only to Kafka's brokers. */
  public CompletableFuture<Integer> socketServerFirstBoundPortFuture() {
    return completedFuture(1);
  }

  public SocketServer socketServer() {
    Answer<?> port =
        call ->
            cluster.controllerPort(config().nodeId(), call.<ListenerName>getArgument(0).value());
    return fake(SocketServer.class, Map.of("boundPort", port, "config", _ -> config()));
  }

  public QuotaFactory.QuotaManagers quotaManagers() {
    return FakeQuotas.of(() -> cluster.nodes().find(config().nodeId()).orElseThrow());
  }

  public Option<Plugin<Authorizer>> authorizerPlugin() {
    return FakeAuthorizer.of(cluster.nodes().newest());
  }

  public KafkaRaftManager<?> raftManager() {
    Answer<?> end = _ -> new LogOffsetMetadata(cluster.nodes().newest().appliedIndex() + 1);
    return fake(
        KafkaRaftManager.class,
        Map.of("raftLog", call -> fakeResult(call, Map.of("endOffset", end))));
  }

  public Controller controller() {
    return fake(
        Controller.class,
        Map.of(
            "isActive", _ -> cluster.isActive(config().nodeId()),
            "waitForReadyBrokers", _ -> completedFuture(null), // A started node is ready.
            "findAllTopicIds", _ -> topicIds(id -> id),
            "findTopicIds", _ -> topicIds(ResultOrError::of)));
  }

  private Object topicIds(Function<Uuid, Object> wrapper) {
    Map<String, Object> ids = new HashMap<>();
    var topics = cluster.nodes().newest().topics();
    topics.forEach((name, topic) -> ids.put(name, wrapper.apply(Uuid.fromString(topic.id()))));
    return completedFuture(ids);
  }
}
