package io.milena.testing;

import static java.util.stream.Collectors.joining;

import io.milena.testing.process.NodeJvm;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A Milena cluster for tests. Its nodes are child processes with free ports and temporary
 * directories, which a test can crash, pause and restart.
 *
 * <pre>{@code
 * @RegisterExtension
 * static MilenaCluster cluster = MilenaCluster.nodes(3).withTopic("orders", 6);
 *
 * @Test
 * void survivesACrash() {
 *   Map<String, Object> settings = cluster.clientProperties();
 *   ...
 *   cluster.leaderOf("orders", 0).kill();
 *   ...
 * }
 * }</pre>
 *
 * <h2>Life cycle</h2>
 *
 * With JUnit 5.8 or later, a cluster in a static field runs for all tests of its class, and a
 * cluster in an instance field runs for one test. A static field of a base class is shared by all
 * its subclasses until the end of the run, which suits the context cache of Spring. Before each
 * test, the nodes that an earlier test has killed, stopped or paused return to service. Records and
 * topics remain. When a test fails, the end of each node's log is printed to {@code System.err}.
 *
 * <p>JUnit does not call the extensions of a disabled class, or of an instance whose constructor
 * fails. If a field initializer has already started the cluster, it then runs until the JVM exits.
 *
 * <p>JUnit is optional:
 *
 * <pre>{@code
 * try (MilenaCluster cluster = MilenaCluster.nodes(1).start()) {
 *   ...
 * }
 * }</pre>
 *
 * A method that needs the nodes starts the cluster if necessary. The nodes never outlive the test
 * JVM, even if it is killed, so a cluster need not be closed. On macOS, their directories remain if
 * the whole process group receives SIGKILL. This class is thread-safe.
 *
 * <h2>Requirements</h2>
 *
 * The tests need Java 17 or later, on Linux or macOS. The nodes need Java 25, which is found in the
 * usual locations. The first start on a machine unpacks the node and trains a startup cache, which
 * together take about 200 MB. These system properties change that. Each can also be set as an
 * environment variable, such as {@code MILENA_TESTING_JAVA_HOME}.
 *
 * <dl>
 *   <dt>{@code milena.testing.java.home}
 *   <dd>The directory of the Java 25 runtime.
 *   <dt>{@code milena.testing.cache}
 *   <dd>The directory for the node and its startup cache. The default is {@code
 *       ~/.cache/milena/testing}.
 *   <dt>{@code milena.testing.aot}
 *   <dd>With {@code off}, no startup cache is trained or used. This is faster on a machine that
 *       starts only a few nodes and then discards the directory.
 *   <dt>{@code milena.testing.timeout.seconds}
 *   <dd>How long to wait for a node to start or recover, or for a leader. The default is 120.
 * </dl>
 */
public sealed class MilenaCluster implements AutoCloseable permits ClusterExtension {
  private static final String TOPIC_NAME = "[a-zA-Z0-9._-]+";

  /** The settings that the cluster chooses for each node. */
  private static final String MANAGED_SETTING =
      "(node|broker)\\.id|(advertised\\.)?listeners|log\\.dirs?|milena\\.(http|secure|metadata\\.voters|cluster\\.(join|host|port))";

  private final int size;
  private final Map<String, String> settings = new LinkedHashMap<>();
  private final Map<String, RunningCluster.Topic> topics = new LinkedHashMap<>();
  private Unchecked.Query<NodeJvm> jvm = BundledNode::jvm;
  private boolean isSecured;
  private boolean isClosed;

  /** Null unless the cluster is running. */
  private RunningCluster running;

  MilenaCluster(int size) {
    this.size = size;
    settings.put("default.replication.factor", Integer.toString(Math.min(size, 3)));
    settings.put("min.insync.replicas", size < 3 ? "1" : "2");
    settings.put("log.durability", "replicated"); // No power failure can matter to this data.
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("offsets.topic.num.partitions", "3");
    settings.put("transaction.state.log.num.partitions", "3");
    settings.put("share.coordinator.state.topic.num.partitions", "3");
  }

  /**
   * Returns a cluster that has not been started.
   *
   * <p>By default, topics have as many replicas as there are nodes, but at most three. With three
   * replicas, {@code min.insync.replicas} is 2. To save time, the internal topics have three
   * partitions, and the first rebalance of a group is not delayed. Replicas are not moved between
   * nodes automatically. All other settings have their usual defaults.
   *
   * @param count the number of nodes; three are needed to tolerate the loss of one
   * @throws IllegalArgumentException if the count is not positive
   */
  public static MilenaCluster nodes(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("a cluster needs at least one node, not " + count);
    }
    try {
      // Only the subclass refers to JUnit, so this class can be used without it.
      Class.forName(
          "org.junit.jupiter.api.extension.Extension", false, MilenaCluster.class.getClassLoader());
    } catch (ClassNotFoundException withoutJUnit) {
      return new MilenaCluster(count);
    }
    return ClusterExtension.create(count);
  }

  /**
   * Sets a setting on every node, such as {@code auto.create.topics.enable}.
   *
   * @param name a name from Kafka's broker configuration, or one of Milena's
   * @return this cluster
   * @throws IllegalArgumentException if the setting is a node's ID, address or directory, or the
   *     number of voters
   * @throws IllegalStateException if the cluster is running
   */
  public synchronized MilenaCluster withSetting(String name, String value) {
    requireNotRunning();
    if (name.matches(MANAGED_SETTING)) {
      throw new IllegalArgumentException(
          name + " cannot be set, because MilenaCluster chooses it for each node");
    }
    settings.put(name, Objects.requireNonNull(value, "value"));
    return this;
  }

  /**
   * Adds a topic that is created at the start, with the default replication factor.
   *
   * @return this cluster
   * @throws IllegalArgumentException if the name is invalid or the count is not positive
   * @throws IllegalStateException if the cluster is running
   */
  public MilenaCluster withTopic(String name, int partitions) {
    return withTopic(name, partitions, Map.of());
  }

  /**
   * Adds a topic like {@link #withTopic(String, int)}, with settings such as {@code
   * cleanup.policy}. An invalid setting fails the start.
   *
   * @return this cluster
   */
  public synchronized MilenaCluster withTopic(
      String name, int partitions, Map<String, String> topicSettings) {
    requireNotRunning();
    if (partitions < 1) {
      throw new IllegalArgumentException("topic " + name + " needs at least one partition");
    }
    topics.put(
        checkTopicName(name), new RunningCluster.Topic(partitions, Map.copyOf(topicSettings)));
    return this;
  }

  /**
   * Requires TLS, SCRAM authentication and ACLs on the Kafka and HTTP ports, as {@code milena start
   * --secure} does. {@link #clientProperties} then authenticates as the super user {@code admin},
   * who can create other users and ACLs with Kafka's {@code Admin}. That user and SCRAM-SHA-512 are
   * added to {@code super.users} and {@code sasl.enabled.mechanisms}.
   *
   * @return this cluster
   * @throws IllegalStateException if the cluster is running
   */
  public synchronized MilenaCluster withSecurity() {
    requireNotRunning();
    isSecured = true;
    return this;
  }

  /** Runs another build than the bundled one. */
  synchronized MilenaCluster withJvm(Unchecked.Query<NodeJvm> other) {
    jvm = other;
    return this;
  }

  /**
   * Starts the cluster unless it is running, and waits until its nodes and topics are ready. After
   * {@link #close}, it starts an empty cluster on new ports.
   *
   * @return this cluster
   * @throws IllegalStateException if there is no Java 25, if a setting is unknown, or if a node
   *     does not start, in which case the message includes its log
   * @throws java.io.UncheckedIOException if a directory or a process cannot be created
   */
  public synchronized MilenaCluster start() {
    if (running == null) {
      Map<String, String> effective = settingsWithOwnAccess();
      running =
          Unchecked.get(() -> RunningCluster.start(jvm.get(), size, isSecured, effective, topics));
      isClosed = false;
    }
    return this;
  }

  /**
   * The cluster creates topics and watches its nodes, which the test's settings must not prevent.
   */
  private Map<String, String> settingsWithOwnAccess() {
    Map<String, String> effective = new LinkedHashMap<>(settings);
    if (isSecured) {
      effective.computeIfPresent("super.users", (name, users) -> users + ";User:admin");
      effective.computeIfPresent(
          "sasl.enabled.mechanisms",
          (name, list) -> list.contains("SCRAM-SHA-512") ? list : list + ",SCRAM-SHA-512");
    } else if (!settings.getOrDefault("authorizer.class.name", "").isEmpty()
        && !settings.getOrDefault("super.users", "").contains("User:ANONYMOUS")
        && !Boolean.parseBoolean(settings.get("allow.everyone.if.no.acl.found"))) {
      throw new IllegalStateException(
          "authorizer.class.name would deny all requests: use withSecurity(), or add User:ANONYMOUS"
              + " to super.users");
    }
    return effective;
  }

  /** Returns the value for a client's {@code bootstrap.servers}, which lists all nodes. */
  public String bootstrapServers() {
    return running().bootstrapServers();
  }

  /**
   * Returns the value for a serializer's {@code schema.registry.url}, which lists the URLs of all
   * nodes, separated by commas. For a single URL, use {@link MilenaNode#httpUrl}.
   */
  public String schemaRegistryUrl() {
    return nodes().stream().map(MilenaNode::httpUrl).collect(joining(","));
  }

  /**
   * Returns a new, modifiable map with the settings that a Java producer, consumer or admin client
   * needs to connect: {@code bootstrap.servers} and, {@linkplain #withSecurity with security}, the
   * TLS and SASL settings of {@code admin}.
   */
  public Map<String, Object> clientProperties() {
    Map<String, Object> properties = new HashMap<>(running().credentials());
    properties.put("bootstrap.servers", bootstrapServers());
    return properties;
  }

  /**
   * Returns the PEM file of the CA that clients of the Kafka and HTTP ports must trust.
   *
   * @throws IllegalStateException if the cluster has no {@linkplain #withSecurity security}
   */
  public Path caCertificate() {
    return secured().caCertificate();
  }

  /**
   * Returns the password of the user {@code admin}, for SCRAM and for HTTP basic authentication.
   *
   * @throws IllegalStateException if the cluster has no {@linkplain #withSecurity security}
   */
  public String adminPassword() {
    return secured().adminPassword();
  }

  /** Returns all nodes in the order of their IDs, including those that are not running. */
  public List<MilenaNode> nodes() {
    return running().nodes();
  }

  /**
   * Returns the node with an ID.
   *
   * @throws IllegalArgumentException if the ID is not between 1 and the number of nodes
   */
  public MilenaNode node(int id) {
    if (id < 1 || id > size) {
      throw new IllegalArgumentException("there is no node " + id + ": the IDs are 1 to " + size);
    }
    return nodes().get(id - 1);
  }

  /**
   * Returns the leader of a partition. If its leader has been killed, stopped or paused, this
   * method waits for a leader that is in service.
   *
   * @throws IllegalArgumentException if the partition does not exist
   * @throws IllegalStateException if no node is in service, or the partition has no such leader
   *     within the timeout
   */
  public MilenaNode leaderOf(String topic, int partition) {
    return Unchecked.get(() -> running().leaderOf(checkTopicName(topic), partition));
  }

  /** Kills the nodes and deletes their data. Does nothing if the cluster is not running. */
  @Override
  public synchronized void close() {
    isClosed = true;
    RunningCluster closing = running;
    running = null;
    if (closing != null) {
      Unchecked.run(closing::close);
    }
  }

  synchronized Optional<RunningCluster> ifRunning() {
    return Optional.ofNullable(running);
  }

  /** Spring may ask for the addresses before JUnit's callbacks run, so this starts the cluster. */
  private synchronized RunningCluster running() {
    if (isClosed) {
      throw new IllegalStateException(
          "the cluster has been closed: call start() for a new one. If several test classes share"
              + " it, declare its static field in their base class");
    }
    start();
    return running;
  }

  private synchronized RunningCluster secured() {
    if (!isSecured) {
      throw new IllegalStateException("the cluster is not secured: create it with withSecurity()");
    }
    return running();
  }

  private void requireNotRunning() {
    if (running != null) {
      throw new IllegalStateException("the cluster is running: configure it before its first use");
    }
  }

  private static String checkTopicName(String name) {
    if (!name.matches(TOPIC_NAME)) {
      throw new IllegalArgumentException("topic name '" + name + "' does not match " + TOPIC_NAME);
    }
    return name;
  }
}
