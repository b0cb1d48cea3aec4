package io.milena.cli.cluster;

import io.milena.broker.monitor.health.NodeState;
import io.milena.broker.monitor.health.PartitionState;
import io.milena.broker.nodes.ControllersApi;
import io.milena.broker.operations.ClusterDiagnosis;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.ListPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a cluster, obtained through the standard Admin API.
 *
 * @param controller the node ID of the controller as reported to clients, or -1 if there is none
 * @param nodes the nodes sorted by ID, including fenced nodes if the server reports them
 * @param controllers the controller-only nodes, which are not among {@code nodes}; only Milena
 *     reports them
 * @param quorum the metadata quorum; empty if the server cannot describe it or it has no leader
 * @param leaderless the diagnosis, if the metadata quorum has no leader
 * @param topics the number of topics, including internal topics
 * @param partitions all partitions, sorted by topic and partition number
 */
public record ClusterView(
    String clusterId,
    int controller,
    List<Node> nodes,
    List<Node> controllers,
    Optional<QuorumInfo> quorum,
    Optional<LeaderlessQuorum> leaderless,
    int topics,
    List<PartitionState> partitions) {

  private static final int NO_CONTROLLER = -1;
  private static final long POLL_MS = 250;

  /** How long to wait for the metadata quorum to elect a leader and respond. */
  private static final int QUORUM_TIMEOUT_MS = 3_000;

  /**
   * Queries the cluster.
   *
   * @throws CliException if a request fails or times out
   */
  public static ClusterView read(Connection connection, Admin admin) {
    DescribeClusterResult cluster = describe(admin);
    String id = Failures.await(cluster.clusterId(), "get the cluster ID");
    @Nullable Node controller = Failures.await(cluster.controller(), "get the controller");
    Collection<Node> nodes = Failures.await(cluster.nodes(), "list the nodes");
    Set<String> names =
        Failures.await(
            admin.listTopics(new ListTopicsOptions().listInternal(true)).names(), "list topics");
    Map<String, TopicDescription> topics = new TreeMap<>();
    admin
        .describeTopics(names)
        .topicNameValues()
        .forEach((name, description) -> {
          try {
            topics.put(name, Failures.await(description, "describe topic '" + name + "'"));
          } catch (CliException e) {
            if (!Failures.isNotFound(e)) { // not found means that it was just deleted
              throw e;
            }
          }
        });
    List<PartitionState> partitions = new ArrayList<>();
    topics.forEach((name, topic) ->
        topic.partitions().forEach(info -> partitions.add(PartitionState.of(name, info))));
    List<Node> sorted = nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList();
    Optional<QuorumInfo> quorum = Optional.empty();
    Optional<LeaderlessQuorum> leaderless = Optional.empty();
    List<Node> controllers = List.of();
    try {
      quorum = quorum(admin, Math.min(connection.timeout().toMillis(), QUORUM_TIMEOUT_MS));
      if (quorum.isPresent()
          && quorum.get().voters().size() + quorum.get().observers().size() > sorted.size()) {
        controllers = controllers(connection, sorted);
      }
    } catch (CliException e) {
      if (!(e.getCause() instanceof TimeoutException)) {
        throw e;
      }
      controllers = controllers(connection, sorted);
      leaderless = LeaderlessQuorum.find(connection, merged(sorted, controllers));
      if (leaderless.isEmpty()) { // the quorum was slow, or has just elected a leader
        quorum = quorum(admin, connection.timeout().toMillis());
      }
    }
    return new ClusterView(
        id,
        controller == null || leaderless.isPresent() ? NO_CONTROLLER : controller.id(),
        sorted,
        controllers,
        quorum,
        leaderless,
        topics.size(),
        leaderless.isEmpty() ? withReassignments(admin, partitions) : partitions);
  }

  /**
   * Queries the cluster until a condition holds or the command's timeout has passed, and returns
   * the last view.
   */
  static ClusterView await(Connection connection, Admin admin, Predicate<ClusterView> condition) {
    long deadlineNanos = System.nanoTime() + connection.timeout().toNanos();
    ClusterView view = read(connection, admin);
    while (!condition.test(view) && System.nanoTime() - deadlineNanos < 0) {
      BalanceClient.pause(POLL_MS);
      view = read(connection, admin);
    }
    return view;
  }

  private static List<Node> controllers(Connection connection, List<Node> brokers) {
    return AnyNode.query(
            connection.privateClient(),
            brokers.stream().filter(node -> !node.isFenced()).toList(),
            ControllersApi.RPC)
        .stream()
        .flatMap(response -> response.controllers().stream())
        .map(each -> new Node(each.id(), each.host(), each.port(), each.rack(), each.fenced()))
        .toList();
  }

  private static List<Node> merged(List<Node> brokers, List<Node> controllers) {
    return Stream.concat(brokers.stream(), controllers.stream())
        .sorted(Comparator.comparingInt(Node::id))
        .toList();
  }

  /** Returns all nodes sorted by ID, including controller-only ones. */
  List<Node> members() {
    return merged(nodes, controllers);
  }

  /** Marks the replicas that reassignments are adding, which do not count as missing. */
  private static List<PartitionState> withReassignments(
      Admin admin, List<PartitionState> partitions) {
    if (partitions.stream().noneMatch(PartitionState::isUnderReplicated)) {
      return partitions;
    }
    Map<TopicPartition, PartitionReassignment> reassignments;
    try {
      reassignments =
          Failures.await(
              admin
                  .listPartitionReassignments(
                      new ListPartitionReassignmentsOptions().timeoutMs(QUORUM_TIMEOUT_MS))
                  .reassignments(),
              "list reassignments");
    } catch (CliException e) {
      if (e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof UnsupportedVersionException
          || e.getCause() instanceof TimeoutException) {
        // Reporting too many under-replicated partitions is better than reporting nothing.
        return partitions;
      }
      throw e;
    }
    return partitions.stream()
        .map(partition -> {
          PartitionReassignment running =
              reassignments.get(new TopicPartition(partition.topic(), partition.partition()));
          return running == null ? partition : partition.withAdding(running.addingReplicas());
        })
        .toList();
  }

  /** Describes the cluster, including fenced nodes if the server supports that. */
  static DescribeClusterResult describe(Admin admin) {
    DescribeClusterResult withFenced =
        admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true));
    try {
      var _ = Failures.await(withFenced.nodes(), "list the nodes");
      return withFenced;
    } catch (CliException e) {
      if (e.getCause() instanceof UnsupportedVersionException) {
        return admin.describeCluster();
      }
      throw e;
    }
  }

  private static Optional<QuorumInfo> quorum(Admin admin, long timeoutMs) {
    try {
      return Optional.of(
          Failures.await(
              admin
                  .describeMetadataQuorum(
                      new DescribeMetadataQuorumOptions().timeoutMs((int) timeoutMs))
                  .quorumInfo(),
              "describe the metadata quorum"));
    } catch (CliException e) {
      if (e.getCause() instanceof UnsupportedVersionException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Returns the number of partitions without a leader. */
  public long withoutLeader() {
    return ClusterDiagnosis.withoutLeader(partitions);
  }

  /** Returns how many partitions have fewer in-sync replicas than their replication factor. */
  public long underReplicated() {
    return ClusterDiagnosis.underReplicated(partitions);
  }

  /** Returns the nodes that are neither fenced nor known to be unresponsive. */
  List<Node> running() {
    return nodes.stream().filter(node -> !node.isFenced() && !isUnresponsive(node)).toList();
  }

  /**
   * Returns whether a node is unresponsive. Nodes are probed only if the metadata quorum has no
   * leader.
   */
  boolean isUnresponsive(Node node) {
    return leaderless.map(LeaderlessQuorum::unresponsive).orElse(Set.of()).contains(node.id());
  }

  Map<Integer, NodeState> nodeStates() {
    Map<Integer, NodeState> states = new HashMap<>(states(nodes));
    nodes.stream()
        .filter(this::isUnresponsive)
        .forEach(node -> states.put(node.id(), NodeState.UNRESPONSIVE));
    return states;
  }

  static Map<Integer, NodeState> states(Collection<Node> nodes) {
    return nodes.stream()
        .collect(
            Collectors.toMap(
                Node::id, node -> node.isFenced() ? NodeState.FENCED : NodeState.LIVE));
  }
}
