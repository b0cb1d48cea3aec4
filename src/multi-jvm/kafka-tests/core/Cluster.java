package kafka.server;

import io.milena.conformance.CurrentTest;
import io.milena.conformance.CurrentTest.Phase;
import io.milena.conformance.NodeHandle;
import io.milena.conformance.Nodes;
import io.milena.conformance.Settings;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;

/**
 * The cluster that one test has configured. It takes over the nodes of the previous test if they
 * have the same settings, and if that test only changed what {@link NodeHandle#clean} undoes.
 */
final class Cluster {
  private record Idle(Object signature, Nodes nodes, NodeHandle first, Set<Thread> olderClients) {

    /** A client that the previous test has not closed would create its topics again. */
    boolean prepareFor(Object next) throws Exception {
      if (!signature.equals(next) || !olderClients.containsAll(clientThreads())) {
        return false;
      }
      // So would the last Metadata request of a closed consumer, which can wait behind its Fetch.
      return nodes.awaitClosedConnections() && first.clean();
    }
  }

  /** The ID of the dedicated controller that replaces those of combined nodes. */
  private static final int EXTRA_CONTROLLER = 9999;

  private static final String NO_CONTROLLER = "Add the test to Settings.needsControllers";
  private static final String PROTOCOLS = "listener.security.protocol.map";

  private static Cluster current;
  private static Idle idle;

  private final String id;
  private final Set<Thread> olderClients = clientThreads();
  private final Map<String, Object> controllerSettings = new HashMap<>();
  private final Map<String, Short> features = new HashMap<>();
  private final List<NodeHandle.User> users = new ArrayList<>();
  private final Map<Integer, List<String>> logDirs = new ConcurrentHashMap<>();
  private final Set<Integer> started = ConcurrentHashMap.newKeySet();

  /** Empty with Kafka's older harness, which creates each broker only when it starts it. */
  private final List<KafkaConfig> declaredBrokers = new ArrayList<>();

  private final List<Integer> declaredControllers = new ArrayList<>();
  private final Set<Integer> stoppedControllers = new HashSet<>();
  private boolean hasControllerStarted;
  private boolean isClosed;
  private Object signature;
  private NodeHandle first;
  private volatile Nodes nodes;
  private volatile boolean isReusable = !Settings.needsNewNodes();

  private Cluster(String id) {
    this.id = id;
  }

  static synchronized Cluster of(SharedServer shared) throws IOException {
    String id = shared.metaPropsEnsemble().clusterId().orElseThrow();
    if (current != null && !current.id.equals(id)) {
      current.isReusable = false;
      current.close(); // The harness has not done so if the setup failed.
    }
    if (current == null || current.isClosed) {
      current = new Cluster(id);
    }
    return current;
  }

  Nodes nodes() {
    return nodes;
  }

  List<String> logDirs(int broker) {
    return logDirs.get(broker);
  }

  synchronized void addController(KafkaConfig config, BootstrapMetadata bootstrap) {
    controllerSettings.putAll(config.originals());
    if (config.processRoles().size() == 1) {
      declaredControllers.add(config.nodeId());
    }
    for (var record : bootstrap.records()) {
      if (record.message() instanceof FeatureLevelRecord it) {
        features.put(it.name(), it.featureLevel());
      } else if (record.message() instanceof UserScramCredentialRecord it) {
        users.add(
            new NodeHandle.User(
                it.name(),
                it.mechanism(),
                it.salt(),
                it.storedKey(),
                it.serverKey(),
                it.iterations()));
      }
    }
  }

  synchronized void addBroker(KafkaConfig config) {
    if (!hasControllerStarted) {
      declaredBrokers.add(config);
    }
  }

  /** Controllers first start with the first broker, because they need its settings. */
  synchronized void onControllerStart(int controller) throws Exception {
    hasControllerStarted = true;
    if (stoppedControllers.remove(controller)) {
      nodes.startController(controller);
    }
  }

  private List<Integer> controllers() {
    if (declaredControllers.isEmpty()) {
      return List.of(EXTRA_CONTROLLER);
    }
    return Settings.needsControllers() ? declaredControllers : declaredControllers.subList(0, 1);
  }

  int controllerPort(int controller, String listener) {
    int actual = controllers().contains(controller) ? controller : controllers().getFirst();
    if (nodes.find(actual).isEmpty() && !stoppedControllers.contains(actual)) {
      throw new IllegalStateException(NO_CONTROLLER);
    }
    return nodes.port(actual, listener);
  }

  boolean isActive(int controller) {
    return controllers().size() == 1
        || nodes.find(controller).filter(node -> node.quorumLeader() == controller).isPresent();
  }

  synchronized NodeHandle start(KafkaConfig config) throws Exception {
    CurrentTest.onBrokerStart();
    // The settings do not show the JAAS file and the KDC, which are new in each test.
    isReusable &=
        CurrentTest.phase() == Phase.SETUP
            && (System.getProperty("java.security.auth.login.config") == null
                || Settings.hasConstantCredentials());
    if (nodes == null) {
      acquireNodes(config);
    }
    int broker = config.nodeId();
    if (!logDirs.containsKey(broker)) {
      logDirs.put(broker, prepareLogDirs(config));
    } else if (config.logDirs().size()
        < logDirs(broker).size()) { // The test has removed the last ones.
      logDirs.put(broker, logDirs(broker).subList(0, config.logDirs().size()));
    }
    if (nodes.find(broker).isEmpty()) {
      Map<String, String> settings = settings(controllerSettings, config.originals());
      settings.put("log.dirs", String.join(",", logDirs(broker)));
      secureControllerListener(config, settings);
      formatIfFirst(nodes.startBroker(broker, listeners(config), settings));
    }
    started.add(broker);
    nodes.awaitSameMetadata();
    return nodes.find(broker).orElseThrow();
  }

  private void acquireNodes(KafkaConfig config) throws Exception {
    signature =
        declaredBrokers.isEmpty()
            ? List.of(CurrentTest.className(), signature(config))
            : declaredBrokers.stream().map(this::signature).toList();
    Idle previous = idle;
    idle = null;
    if (previous != null) {
      if (isReusable && previous.prepareFor(signature)) {
        nodes = previous.nodes;
        first = previous.first;
        return;
      }
      previous.nodes.destroy();
    }
    nodes = new Nodes(id);
    if (Settings.needsControllers() || (declaredBrokers.size() != 1 && !usesTls(config))) {
      Map<String, Object> inherited = new HashMap<>(config.originals());
      if (!usesTls(config)) {
        inherited.keySet().removeAll(Set.of("authorizer.class.name", "principal.builder.class"));
      }
      Map<String, String> settings = settings(inherited, controllerSettings);
      settings.put(PROTOCOLS, "CONTROLLER:PLAINTEXT,SSL:SSL");
      secureControllerListener(config, settings);
      var listeners =
          List.of(controllerSettings.get("controller.listener.names").toString().split(","));
      formatIfFirst(nodes.startControllers(controllers(), listeners, settings));
    }
  }

  private static boolean usesTls(KafkaConfig broker) {
    return broker.interBrokerSecurityProtocol().name.endsWith("SSL");
  }

  /** Kafka's tests pair TLS between brokers with a plaintext controller, which Milena rejects. */
  private static void secureControllerListener(KafkaConfig broker, Map<String, String> settings) {
    if (Settings.needsControllers() && usesTls(broker)) {
      settings.put(
          PROTOCOLS, settings.get(PROTOCOLS).replace("CONTROLLER:PLAINTEXT", "CONTROLLER:SSL"));
      var own = new HashMap<>(broker.originals());
      own.putAll(broker.originalsWithPrefix(broker.interBrokerListenerName().configPrefix()));
      Settings.of(own)
          .forEach((name, value) -> {
            if (name.startsWith("ssl.")) {
              settings.put("listener.name.controller." + name, value);
            }
          });
    }
  }

  private static Set<Thread> clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(it -> it.getName().matches("(kafka-(producer|coordinator)|consumer_background).*"))
        .collect(Collectors.toSet());
  }

  private Object signature(KafkaConfig config) {
    var settings = settings(controllerSettings, config.originals());
    List<Object> signature =
        new ArrayList<>(
            List.of(
                listeners(config),
                config.logDirs().size(),
                features,
                controllers(),
                Settings.needsControllers()));
    if (Settings.hasConstantCredentials()) {
      settings.keySet().removeIf(name -> name.matches("ssl.(key|trust)store.*"));
    } else {
      signature.add(users);
    }
    return List.of(settings, signature);
  }

  private void formatIfFirst(NodeHandle node) throws Exception {
    if (first == null) {
      first = node;
      node.format(features, users);
      if (Settings.needsTopicPermissions()) {
        allow(node, ResourceType.TOPIC, "*", AclOperation.ALL);
        allow(node, ResourceType.CLUSTER, "kafka-cluster", AclOperation.CLUSTER_ACTION);
      }
      if (CurrentTest.className().endsWith("UncleanLeaderElectionTest")) {
        NodeMetrics.registerUncleanElections(node::uncleanElections);
      }
    }
  }

  private static void allow(NodeHandle node, ResourceType type, String name, AclOperation operation)
      throws Exception {
    byte literal = PatternType.LITERAL.code();
    byte allow = AclPermissionType.ALLOW.code();
    node.createAcl(
        new NodeHandle.Binding(type.code(), name, literal, "User:*", "*", operation.code(), allow));
  }

  /** Milena divides the work between brokers and controllers differently, so both get both. */
  private static Map<String, String> settings(Map<String, ?> inherited, Map<String, ?> own) {
    Map<String, Object> all = new HashMap<>(inherited);
    all.putAll(own);
    return Settings.of(all);
  }

  private static List<String> listeners(KafkaConfig config) {
    Stream<String> all =
        Stream.of(config.originals().get("listeners").toString().split(","))
            .map(listener -> listener.strip().split(":")[0].toUpperCase(Locale.ROOT));
    return Stream.concat(Stream.of(config.interBrokerListenerName().value()), all)
        .filter(name -> !config.controllerListenerNames().contains(name))
        .distinct()
        .toList();
  }

  /** Reusable nodes need their own directories, because the harness deletes those of the test. */
  private List<String> prepareLogDirs(KafkaConfig config) throws IOException {
    List<String> paths = new ArrayList<>();
    for (String given : config.logDirs()) {
      if (isReusable) {
        paths.add(nodes.directory() + "/logs" + config.nodeId() + "-" + paths.size());
      } else {
        Utils.delete(new File(given)); // Milena rejects a directory that Kafka has formatted.
        paths.add(new File(given).getAbsolutePath());
      }
    }
    return paths;
  }

  void stop(int broker) throws IOException {
    started.remove(broker);
    if (CurrentTest.phase() == Phase.TEARDOWN) {
      close();
    } else {
      isReusable = false;
      nodes.stop(broker);
    }
  }

  synchronized void onControllerStop(int controller) throws IOException {
    if (CurrentTest.phase() != Phase.BODY || started.isEmpty()) {
      close();
    } else if (stoppedControllers.add(controller)) {
      isReusable = false;
      nodes.find(controller).orElseThrow(() -> new IllegalStateException(NO_CONTROLLER));
      nodes.stop(controller);
    }
  }

  private synchronized void close() throws IOException {
    if (!isClosed && nodes != null) {
      if (isReusable && CurrentTest.phase() == Phase.TEARDOWN) {
        idle = new Idle(signature, nodes, first, olderClients);
      } else {
        nodes.destroy();
      }
    }
    isClosed = true;
  }
}
