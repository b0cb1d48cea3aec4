package io.milena.testing;

import static java.util.stream.Collectors.joining;

import io.milena.testing.process.Directories;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.HttpApi;
import io.milena.testing.process.HttpApi.Response;
import io.milena.testing.process.LibraryOptions;
import io.milena.testing.process.NodeJvm;
import io.milena.testing.process.NodeProcess;
import io.milena.testing.process.NodeProcess.Location;
import io.milena.testing.process.Polling;
import io.milena.testing.process.Watchdog;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The processes, ports and directories of a {@link MilenaCluster} between its start and its close.
 * It queries the nodes over HTTP, because the application chooses the version of {@code
 * kafka-clients}. Operations that change the nodes hold this object's lock.
 */
final class RunningCluster {
  private static final String HOST = "127.0.0.1";
  private static final String JOIN = "milena.cluster.join=";

  /** A topic that is created at the start. */
  record Topic(int partitions, Map<String, String> settings) {}

  private final Duration timeout = LibraryOptions.timeout();
  private final Path directory;
  private final boolean isSecured;
  private final int voters;
  private final List<MilenaNode> nodes = new CopyOnWriteArrayList<>();
  private final List<Integer> ports = new ArrayList<>();
  private final Map<String, String> credentials = new HashMap<>();
  private HttpApi http = HttpApi.unsecured();
  private boolean hasAllVoters;
  private boolean isClosed;

  /** Whether a node has been out of service since all were last seen in sync. */
  private boolean isDisrupted;

  private RunningCluster(boolean isSecured, int voters) throws IOException {
    this.directory = Watchdog.createDirectory("cluster-");
    this.isSecured = isSecured;
    this.voters = voters;
    this.hasAllVoters = voters == 1;
  }

  /** Starts the nodes, creates the topics, and leaves nothing behind if that fails. */
  static RunningCluster start(
      NodeJvm jvm,
      int size,
      boolean isSecured,
      Map<String, String> settings,
      Map<String, Topic> topics)
      throws IOException, InterruptedException {
    RunningCluster cluster = new RunningCluster(isSecured, size);
    try {
      for (int id = 1; id <= size; id++) {
        cluster.addNode(jvm, id, settings);
      }
      cluster.bootstrap();
      // A plugin may read settings that the node does not know.
      if (!settings.containsKey("milena.server.plugin.path")) {
        cluster.rejectUnknownSettings();
      }
      for (Map.Entry<String, Topic> topic : topics.entrySet()) {
        cluster.createTopic(topic.getKey(), topic.getValue());
      }
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException failure) {
      cluster.close();
      throw failure;
    }
  }

  private void addNode(NodeJvm jvm, int id, Map<String, String> settings) throws IOException {
    Path data = directory.resolve("node-" + id);
    Location location = new Location(HOST, reservePort(), List.of());
    NodeProcess process = new NodeProcess(jvm, data, location, Path.of(data + ".log"), List.of());
    String httpAddress = HOST + ":" + reservePort();
    settings.forEach((name, value) -> process.setting(name + "=" + value));
    process.setting("node.id=" + id);
    // With fewer voters, the loss of a minority of the nodes could stop the cluster.
    process.setting("milena.metadata.voters=" + voters);
    process.setting("milena.http=" + httpAddress);
    process.setting("milena.secure=" + isSecured);
    if (isSecured) {
      process.setting("milena.key-directory=" + directory.resolve("keys"));
      // The test's clients keep their password when it replaces a node.
      process.setting("milena.cluster.revoke-on-removal=false");
    }
    nodes.add(
        new MilenaNode(this, id, process, (isSecured ? "https://" : "http://") + httpAddress));
  }

  private int reservePort() throws IOException {
    int port = FreePorts.next();
    ports.add(port);
    return port;
  }

  /** Node 1 bootstraps the cluster, and the others join it. */
  private void bootstrap() throws IOException, InterruptedException {
    NodeProcess first = nodes.get(0).process();
    List<NodeProcess> all = nodes.stream().map(MilenaNode::process).toList();
    List<NodeProcess> others = all.subList(1, all.size());
    others.forEach(other -> other.setting(JOIN + first.bootstrap()));
    if (isSecured) {
      // Node 1 creates the CA, with which the others join without a token.
      first.start();
      Path authority = Files.createDirectory(directory.resolve("ca"));
      for (String file : List.of("ca.key", "ca.pem")) {
        Files.copy(first.data().resolve("security").resolve(file), authority.resolve(file));
      }
      all.forEach(node -> node.setting("milena.cluster.ca-directory=" + authority));
      read(first.data().resolve("client.properties"))
          .forEach((name, value) -> credentials.put((String) name, (String) value));
      credentials.put("ssl.truststore.location", caCertificate().toString());
      http = HttpApi.secured(caCertificate(), "admin", adminPassword());
    }
    NodeProcess.startAll(all);
    if (!others.isEmpty()) {
      // From now on, a node whose directory a test has emptied rejoins through any other node.
      all.forEach(node -> node.setting(JOIN + bootstrapServers()));
    }
  }

  /** A node only logs these, and its log is not shown unless a test fails. */
  private void rejectUnknownSettings() {
    List<String> unknown = captures("Ignoring the (unknown setting .*)", nodes.get(0).log());
    if (!unknown.isEmpty()) {
      throw new IllegalStateException(String.join("; ", unknown));
    }
  }

  List<MilenaNode> nodes() {
    return List.copyOf(nodes);
  }

  String bootstrapServers() {
    return nodes.stream().map(MilenaNode::address).collect(joining(","));
  }

  /**
   * Returns the TLS and SASL settings of the administrator, or none if the cluster is not secured.
   */
  Map<String, String> credentials() {
    return credentials;
  }

  Path caCertificate() {
    return directory.resolve("ca/ca.pem");
  }

  String adminPassword() {
    return captures("password=\"(.*?)\"", credentials.get("sasl.jaas.config")).get(0);
  }

  /** Creates a topic, and waits until each partition has a leader. */
  private void createTopic(String name, Topic topic) throws IOException, InterruptedException {
    MilenaNode first = nodes.get(0);
    String clusterId =
        captures("\"cluster_id\":\"(.*?)\"", await(first, "/cluster", "responds", body -> true))
            .get(0);
    String url = first.httpUrl() + "/v3/clusters/" + clusterId + "/topics";
    String configs =
        topic.settings().entrySet().stream()
            .map(each ->
                "{\"name\":%s,\"value\":%s}"
                    .formatted(quote(each.getKey()), quote(each.getValue())))
            .collect(joining(","));
    String request =
        "{\"topic_name\":\"%s\",\"partitions_count\":%s,\"configs\":[%s]}"
            .formatted(name, topic.partitions(), configs);
    Optional<String> error = http.create(url, request, timeout);
    if (error.isPresent()) {
      throw new IllegalStateException(
          "cannot create topic %s: %s%nThe output of %s:%n%s"
              .formatted(name, error.get(), first, first.log()));
    }
    await(
        first,
        "/topics/" + name + "/partitions",
        "reports the leaders of topic " + name,
        body -> captures("\"leader\":([1-9])", body).size() == topic.partitions());
  }

  /** Returns a JSON string. Escaping every character avoids special cases. */
  private static String quote(String text) {
    return text.chars().mapToObj("\\u%04x"::formatted).collect(joining("", "\"", "\""));
  }

  /** Waits until a node that can respond leads a partition, and returns that node. */
  MilenaNode leaderOf(String topic, int partition) throws IOException, InterruptedException {
    String path = "/topics/" + topic + "/partitions/" + partition;
    AtomicReference<Optional<MilenaNode>> leader = new AtomicReference<>(Optional.empty());
    AtomicReference<Response> last = new AtomicReference<>();
    Polling.until(
        () -> {
          last.set(get(anyActiveNode(), path));
          if (last.get().status() == 404
              && activeNodes().stream().allMatch(node -> get(node, path).status() == 404)) {
            throw new IllegalArgumentException(
                "there is no partition %s-%s: create it first, for example with withTopic"
                    .formatted(topic, partition));
          }
          // The metadata of a node may lag, so the leader must confirm that it leads.
          leader.set(
              leaderIn(last.get())
                  .filter(named -> leaderIn(get(named, path)).equals(Optional.of(named))));
          return leader.get().isPresent();
        },
        timeout);
    return leader
        .get()
        .orElseThrow(() -> timedOut("a running node leads " + topic + "-" + partition, last.get()));
  }

  private Optional<MilenaNode> leaderIn(Response partition) {
    List<String> ids = captures("\"leader\":(\\d+)", partition.body());
    return activeNodes().stream()
        .filter(node -> ids.contains(Integer.toString(node.id())))
        .findFirst();
  }

  /** Runs an action that takes a node out of service. */
  synchronized void disrupt(Unchecked.Action action) {
    requireOpen();
    Unchecked.run(() -> {
      // Node 1 starts as the only voter of the metadata quorum, so the cluster depends on it.
      // Waiting here instead of at the start saves time in the tests that disrupt no node.
      if (!hasAllVoters) {
        await(anyActiveNode(), "/cluster", "reports " + voters + " voters", this::areVotersInSync);
        hasAllVoters = true;
      }
      isDisrupted = true;
      action.run();
    });
  }

  private boolean areVotersInSync(String cluster) {
    String voterList = String.join("", captures("\"voters\":\\[(.*?)]", cluster));
    List<String> logEnds = captures("\"log_end_index\":(\\d+)", voterList);
    return logEnds.size() == voters && logEnds.stream().distinct().count() == 1;
  }

  /** Runs an action that returns nodes to service, and waits for them if they are a majority. */
  synchronized void recover(Unchecked.Action action) {
    requireOpen();
    Unchecked.run(() -> {
      action.run();
      List<MilenaNode> active = activeNodes();
      if (2 * active.size() <= nodes.size()) {
        return;
      }
      for (MilenaNode node : active) {
        node.process().awaitReady();
        await(node, "/health/ready", "is ready", body -> true);
      }
      if (active.size() == nodes.size()) {
        // A resumed node reports that it is ready until it learns of its fencing.
        for (MilenaNode node : active) {
          await(
              node, "/cluster", "reports that all replicas are in sync", RunningCluster::isHealthy);
        }
        isDisrupted = false;
      }
    });
  }

  private static boolean isHealthy(String cluster) {
    return !cluster.contains("\"fenced\":true")
        && cluster.contains("\"partitions_without_leader\":0")
        && cluster.contains("\"partitions_under_replicated\":0");
  }

  /** Starts or resumes the nodes that are out of service, and waits for them. */
  synchronized void recoverAll() {
    if (isDisrupted || activeNodes().size() < nodes.size()) {
      recover(() -> {
        for (MilenaNode node : nodes) {
          node.activate();
        }
      });
    }
  }

  /** Kills the nodes, and releases their ports and directories. */
  synchronized void close() throws IOException {
    isClosed = true;
    nodes.forEach(node -> node.process().close());
    ports.forEach(FreePorts::release);
    Directories.delete(directory);
  }

  private void requireOpen() {
    if (isClosed) {
      throw new IllegalStateException("the cluster of this node has been closed");
    }
  }

  private List<MilenaNode> activeNodes() {
    return nodes.stream().filter(MilenaNode::isActive).toList();
  }

  private MilenaNode anyActiveNode() {
    return activeNodes().stream()
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException("all nodes are stopped or paused: start or resume them"));
  }

  /** Waits for a successful response whose body meets a condition, and returns the body. */
  private String await(
      MilenaNode node, String path, String description, Predicate<String> condition)
      throws IOException, InterruptedException {
    AtomicReference<Response> last = new AtomicReference<>();
    Polling.Condition isMet =
        () -> {
          last.set(get(node, path));
          return last.get().isSuccess() && condition.test(last.get().body());
        };
    if (!Polling.until(isMet, timeout)) {
      throw timedOut(node + " " + description, last.get());
    }
    return last.get().body();
  }

  /** A failure to connect is returned with status 0, because the node may be starting. */
  private Response get(MilenaNode node, String path) {
    try {
      return http.get(node.httpUrl() + path);
    } catch (IOException failure) {
      return new Response(0, failure.toString());
    }
  }

  private IllegalStateException timedOut(String description, Response last) {
    return new IllegalStateException(
        "timed out after %d s waiting until %s. %d of %d nodes are running and not paused. The last response was: %s"
            .formatted(
                timeout.toSeconds(), description, activeNodes().size(), nodes.size(), last.body()));
  }

  /**
   * Returns the first group of each match. This suffices to read JSON, because the responses come
   * from the bundled release.
   */
  private static List<String> captures(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static Properties read(Path file) throws IOException {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      properties.load(reader);
    }
    return properties;
  }
}
