package kafka.server;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static kafka.server.Fakes.fake;
import static kafka.server.Fakes.fakeResult;
import static kafka.server.Fakes.optional;

import io.milena.conformance.CurrentTest;
import io.milena.conformance.CurrentTest.Phase;
import io.milena.conformance.NodeHandle;
import io.milena.conformance.Settings;
import java.io.File;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.function.Function;
import kafka.cluster.Partition;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.BrokerLifecycleManager;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.quota.QuotaFactory;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.mockito.invocation.InvocationOnMock;
import org.mockito.stubbing.Answer;
import scala.Option;

/** Replaces Kafka's broker with a Milena node. Both of Kafka's harnesses construct this class. */
public class BrokerServer implements KafkaBroker {
  private final SharedServer shared;
  private final Cluster cluster;
  private final int id;
  private final KRaftMetadataCache cache;
  private volatile KafkaConfig config;
  private volatile NodeHandle node;
  private volatile Metrics metrics;
  private volatile boolean isShutdown = true;

  public BrokerServer(SharedServer shared) throws IOException {
    this.shared = shared;
    config = shared.brokerConfig();
    id = config.nodeId();
    cache = FakeMetadataCache.of(id, () -> node);
    cluster = Cluster.of(shared);
    cluster.addBroker(config);
    Answer<Long> applied = _ -> isShutdown ? Long.MAX_VALUE : node.appliedIndex();
    shared.loader_$eq(fake(MetadataLoader.class, Map.of("lastAppliedOffset", applied)));
    Answer<?> client = call -> fakeResult(call, Map.of("leaderAndEpoch", _ -> quorumLeader()));
    shared.raftManager_$eq(fake(KafkaRaftManager.class, Map.of("client", client)));
  }

  /** The tests only wait until there is a leader. */
  private LeaderAndEpoch quorumLeader() {
    int leader = node.quorumLeader();
    return new LeaderAndEpoch(leader < 0 ? OptionalInt.empty() : OptionalInt.of(leader), 0);
  }

  @Override
  public QuotaFactory.QuotaManagers quotaManagers() {
    return FakeQuotas.of(() -> node);
  }

  @Override
  public void startup() throws Exception {
    node = cluster.start(shared.brokerConfig());
    isShutdown = false;
    if (Settings.readsSessionMetrics()) {
      metrics = NodeMetrics.ofSessions(node);
    }
    Map<String, Object> actual = new HashMap<>(config.originals());
    actual.put("log.dirs", String.join(",", cluster.logDirs(id)));
    actual.put("unstable.api.versions.enable", "false"); // The tests choose versions by this.
    config = new KafkaConfig(actual, false);
  }

  @Override
  public void shutdown() throws IOException {
    if (CurrentTest.phase() == Phase.TEARDOWN) {
      config = shared.brokerConfig(); // The harness deletes the log directories that this names.
    }
    if (!isShutdown) {
      isShutdown = true;
      cluster.stop(id);
    }
  }

  @Override
  public boolean isShutdown() {
    return isShutdown;
  }

  public SharedServer sharedServer() {
    return shared;
  }

  @Override
  public KafkaConfig config() {
    if (isShutdown || !Settings.awaitsDynamicSettings()) {
      return config;
    }
    Map<String, Object> current = new HashMap<>(config.originals());
    for (String resource : List.of("", Integer.toString(id))) {
      for (String name : node.configs("BROKER").getOrDefault(resource, Map.of()).keySet()) {
        current.compute(name, (_, _) -> node.appliedSettings().get(name));
      }
    }
    return new KafkaConfig(current, false);
  }

  @Override
  public String clusterId() {
    return cluster.nodes().clusterId();
  }

  @Override
  public int boundPort(ListenerName listener) {
    return cluster.nodes().port(id, listener.value());
  }

  @Override
  public KRaftMetadataCache metadataCache() {
    return cache;
  }

  @Override
  public SocketServer socketServer() {
    return fake(
        SocketServer.class,
        Map.of("boundPort", call -> boundPort(call.getArgument(0)), "config", _ -> config));
  }

  @Override
  public Option<Plugin<Authorizer>> authorizerPlugin() {
    return FakeAuthorizer.of(node);
  }

  public BrokerLifecycleManager lifecycleManager() {
    return fake(
        BrokerLifecycleManager.class, Map.of("initialUnfenceFuture", _ -> completedFuture(null)));
  }

  @Override
  public KafkaApis dataPlaneRequestProcessor() {
    return fake(
        KafkaApis.class,
        Map.of(
            "authorizerPlugin", _ -> authorizerPlugin(),
            "metadataCache", _ -> cache,
            "brokerId", _ -> id));
  }

  @Override
  public GroupCoordinator groupCoordinator() {
    Properties topic = Utils.mkProperties(Map.of("cleanup.policy", "compact"));
    return fake(GroupCoordinator.class, Map.of("groupMetadataTopicConfigs", _ -> topic));
  }

  @Override
  public CredentialProvider credentialProvider() throws Exception {
    CredentialProvider provider = fake(CredentialProvider.class, Map.of());
    var field = CredentialProvider.class.getField("credentialCache");
    field.setAccessible(true);
    field.set(provider, fake(CredentialCache.class, Map.of("cache", this::credentials)));
    return provider;
  }

  /** The tests only wait until a credential exists. */
  private Object credentials(InvocationOnMock call) {
    String mechanism = call.getArgument(0);
    ScramCredential any = fake(ScramCredential.class, Map.of());
    return fakeResult(
        call, Map.of("get", get -> node.hasUser(get.getArgument(0), mechanism) ? any : null));
  }

  /** The tests only count the tokens. */
  @Override
  public DelegationTokenCache tokenCache() {
    return fake(DelegationTokenCache.class, Map.of("tokens", _ -> node.tokenIds()));
  }

  @Override
  public Metrics metrics() {
    if (metrics == null) {
      throw Fakes.missing("KafkaBroker.metrics");
    }
    return metrics;
  }

  @Override
  public LogManager logManager() {
    List<File> liveLogDirs = cluster.logDirs(id).stream().map(File::new).toList();
    return fake(LogManager.class, Map.of("getLog", this::findLog, "liveLogDirs", _ -> liveLogDirs));
  }

  @Override
  public ReplicaManager replicaManager() {
    return fake(
        ReplicaManager.class,
        Map.of(
            "getLog", this::findLog,
            "localLog", this::findLog,
            "localLogOrException", call -> log(call.getArgument(0)),
            "logManager", _ -> logManager(),
            "metadataCache", _ -> cache,
            "onlinePartition", call -> find(call, this::partition)));
  }

  private Object findLog(InvocationOnMock call) {
    if (List.of(call.getArguments()).contains(true)) {
      throw Fakes.missing("LogManager.getFutureLog");
    }
    return find(call, this::log);
  }

  private Object find(InvocationOnMock call, Function<TopicPartition, Object> view) {
    TopicPartition it = call.getArgument(0);
    boolean exists = !isShutdown && node.replica(it.topic(), it.partition()).isPresent();
    return optional(call, exists ? view.apply(it) : null);
  }

  private Partition partition(TopicPartition it) {
    return fake(
        Partition.class,
        Map.of(
            "leaderLogIfLocal", call -> optional(call, replica(it).leader() == id ? log(it) : null),
            "leaderIdIfLocal", call -> optional(call, replica(it).leader() == id ? id : null),
            "leaderReplicaIdOpt", call -> optional(call, replica(it).leader()),
            "getLeaderEpoch", _ -> replica(it).leaderEpoch()));
  }

  private UnifiedLog log(TopicPartition it) {
    return fake(
        UnifiedLog.class,
        Map.of(
            "logStartOffset", _ -> replica(it).start(),
            "logEndOffset", _ -> replica(it).end(),
            "highWatermark", _ -> replica(it).highWatermark(),
            "dir", _ -> directory(it)));
  }

  private File directory(TopicPartition it) {
    return cluster.logDirs(id).stream()
        .map(parent -> new File(parent, it.toString()))
        .filter(File::exists)
        .findAny()
        .orElseThrow();
  }

  private NodeHandle.Replica replica(TopicPartition it) {
    return node.replica(it.topic(), it.partition()).orElseThrow();
  }
}
