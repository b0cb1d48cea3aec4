package io.milena.metadata.balance;

import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.ReplicaCapacity;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/** The placement of all replicas as it will be after the moves in progress and those planned. */
final class ClusterModel {

  /** Smaller partitions count as empty, because moving them does not noticeably balance bytes. */
  private static final long NEGLIGIBLE_BYTES = 64 * 1024;

  private static final double BYTES_TOLERANCE = 0.1;
  private static final long BYTES_TOLERANCE_MIN = 1024 * 1024;
  private static final double REPLICAS_TOLERANCE = 0.05;

  /** It is wider than the others, because {@code LoadBalance} also moves leaders. */
  private static final double LEADERS_TOLERANCE = 0.2;

  /** The partitions of a replica set that is being reassigned. */
  static final class Reassigning {
    final ReplicaSetImage set;
    final List<TopicPartition> partitions = new ArrayList<>();

    /** The partitions of which a new replica is smaller than the original. */
    final List<TopicPartition> incomplete = new ArrayList<>();

    /** The partitions whose leader has unrepaired corruption. */
    final List<TopicPartition> corrupt = new ArrayList<>();

    long bytesLeft;
    boolean isManual;

    Reassigning(ReplicaSetImage set) {
      this.set = set;
    }

    RunningMove progress() {
      return new RunningMove(
          bytesLeft,
          set.leader(),
          set.addingReplicas(),
          incomplete.isEmpty() ? partitions : incomplete,
          corrupt);
    }
  }

  final MetadataImage image;
  final BalancePolicy policy;
  final ReplicaLists lists = new ReplicaLists();

  /** The lists whose partitions have long jobs. A merge into their sets would restart the jobs. */
  final Set<List<Integer>> withLongLocks = new HashSet<>();

  private final ClusterUsage usage;
  private final Set<Integer> leaving;
  private final Set<Integer> failing;
  private final Map<Integer, NodeModel> nodes = new TreeMap<>();
  private final Map<Integer, Reassigning> reassigning = new TreeMap<>();

  /**
   * Builds the model in one pass over all partitions.
   *
   * @param leaving the nodes whose replicas must move
   * @param failing the nodes that are in a backoff
   */
  ClusterModel(
      ClusterUsage usage, BalancePolicy policy, Set<Integer> leaving, Set<Integer> failing) {
    this.usage = usage;
    this.image = usage.image();
    this.policy = policy;
    this.leaving = leaving;
    this.failing = failing;
    image.nodes().keySet().forEach(this::node);
    Map<Integer, PartitionGroup> groups = new HashMap<>();
    for (ReplicaSetImage set : new TreeMap<>(image.replicaSets()).values()) {
      if (image.isEmpty(set)) {
        continue;
      }
      lists.add(set.targetReplicas());
      if (set.isReassigning()) {
        reassigning.put(set.id(), new Reassigning(set));
      } else {
        groups.put(
            set.id(),
            newGroup(set.replicas(), set.leader(), set.isr().containsAll(set.replicas())));
      }
    }
    Map<Integer, long[]> bytesBySet = new HashMap<>();
    new TreeMap<>(image.topicsByName()).values().forEach(topic -> add(topic, groups, bytesBySet));
    bytesBySet.forEach(
        (setId, bytes) -> count(Objects.requireNonNull(image.replicaSets().get(setId)), bytes[0]));
  }

  private void add(
      TopicImage topic, Map<Integer, PartitionGroup> groups, Map<Integer, long[]> bytesBySet) {
    Set<Integer> manual = image.balance().manualPartitions(topic.id());
    for (PartitionImage partition : topic.partitions()) {
      int index = partition.partition();
      long size = significant(usage.sizeBytes(topic.id(), index));
      bytesBySet.computeIfAbsent(partition.replicaSetId(), _ -> new long[1])[0] += size;
      PartitionGroup group = groups.get(partition.replicaSetId());
      PartitionGroup.Member member = new PartitionGroup.Member(topic.name(), index, size);
      if (group == null) {
        addReassigning(topic, partition, size);
      } else if (usage.hasLongLocks(topic.id(), index)) {
        withLongLocks.add(group.replicas);
        group.pinned.add(member);
      } else if (manual.contains(index)) {
        group.pinned.add(member);
      } else {
        group.add(member);
      }
    }
  }

  /** Returns the size that the planner assumes for a partition. */
  static long significant(long sizeBytes) {
    return sizeBytes < NEGLIGIBLE_BYTES ? 0 : sizeBytes;
  }

  private void addReassigning(TopicImage topic, PartitionImage partition, long size) {
    Reassigning move = Objects.requireNonNull(reassigning.get(partition.replicaSetId()));
    int index = partition.partition();
    TopicPartition name = new TopicPartition(topic.name(), index);
    move.partitions.add(name);
    boolean isManual = image.balance().isReassignedManually(topic.id(), index);
    move.isManual |= isManual;
    if (usage.isCorrupt(topic.id(), index, move.set.leader())) {
      move.corrupt.add(name);
    }
    boolean isIncomplete = false;
    for (int adding : move.set.addingReplicas()) {
      long copied = usage.copiedBytes(topic.id(), index, adding);
      isIncomplete |= copied < usage.sizeBytes(topic.id(), index);
      long left = Math.max(0, size - copied);
      move.bytesLeft += left;
      node(adding).heldBytes -= left;
      addTransfer(move.set.leader(), adding, left);
      if (isManual) {
        addManualTransfer(move.set.leader(), adding, left);
      }
    }
    if (isIncomplete) {
      move.incomplete.add(name);
    }
  }

  private void count(ReplicaSetImage set, long bytes) {
    int partitions = image.topics().partitionsBySet().getOrDefault(set.id(), 0);
    node(set.targetReplicas().getFirst()).preferredLeaders.amount += partitions;
    for (int id : set.replicas()) {
      NodeModel node = node(id);
      node.heldReplicas += partitions;
      node.heldBytes += bytes;
      node.partitionHeadroom -= partitions;
      if (set.removingReplicas().contains(id)) {
        node.freedBytes += bytes;
      } else {
        node.replicas.amount += partitions;
        node.bytes.amount += bytes;
      }
    }
  }

  private void addTransfer(int leader, int receiver, long bytes) {
    node(receiver).incomingBytes += bytes;
    if (leader != ReplicaSetImage.NO_LEADER) {
      node(leader).outgoingBytes += bytes;
    }
  }

  private void addManualTransfer(int leader, int receiver, long bytes) {
    node(receiver).manualIncomingBytes += bytes;
    if (leader != ReplicaSetImage.NO_LEADER) {
      node(leader).manualOutgoingBytes += bytes;
    }
  }

  PartitionGroup newGroup(List<Integer> replicas, int leader, boolean isInSync) {
    PartitionGroup group =
        new PartitionGroup(replicas, leader, isInSync && Collections.disjoint(replicas, leaving));
    replicas.forEach(id -> node(id).groups.add(group));
    return group;
  }

  /** Returns a node, which is not necessarily registered. */
  NodeModel node(int id) {
    NodeModel known = nodes.get(id);
    if (known != null) {
      return known;
    }
    NodeImage registered = image.nodes().get(id);
    long heapBytes = registered == null ? 0 : registered.heapBytes();
    NodeModel node =
        new NodeModel(
            id,
            registered == null ? "" : registered.rack().orElse(""),
            role(id),
            usage.volumes(id),
            heapBytes == 0 ? Integer.MAX_VALUE : ReplicaCapacity.capacityOf(heapBytes));
    nodes.put(id, node);
    return node;
  }

  private NodeModel.Role role(int id) {
    if (leaving.contains(id)) {
      return NodeModel.Role.LEAVING;
    }
    if (image.nodes().containsKey(id) && CordonedDirs.isNodeCordoned(image, id)) {
      return NodeModel.Role.CORDONED;
    }
    if (!image.shouldLead(id) || usage.volumes(id).isEmpty()) {
      return NodeModel.Role.UNAVAILABLE;
    }
    return failing.contains(id) ? NodeModel.Role.FAILING : NodeModel.Role.AVAILABLE;
  }

  /** Explains why an unavailable or failing node receives no replicas, to follow "which". */
  String unavailability(int id) {
    if (image.balance().mode(id) == NodeMode.MAINTENANCE) {
      return "is in maintenance";
    }
    if (!image.canLead(id)) {
      return "is down";
    }
    return failing.contains(id) ? "failed to store a new replica" : "is not responding";
  }

  /** Returns the nodes with any of the given roles, by ID. */
  List<NodeModel> nodes(NodeModel.Role... roles) {
    List<NodeModel.Role> wanted = List.of(roles);
    return nodes.values().stream().filter(node -> wanted.contains(node.role)).toList();
  }

  Collection<Reassigning> reassigning() {
    return reassigning.values();
  }

  /**
   * Returns whether all live nodes have reported, so that the sizes of all partitions are known.
   */
  boolean isComplete() {
    return image.nodes().keySet().stream()
        .allMatch(id -> !image.canLead(id) || usage.hasReported(id));
  }

  /**
   * Divides the replicas of the given nodes among the available nodes. Bytes are divided in
   * proportion to disk size, and replicas and preferred leaders equally.
   */
  void setFairShares(List<NodeModel> holders) {
    List<NodeModel> available = nodes(NodeModel.Role.AVAILABLE);
    double capacity = available.stream().mapToLong(node -> node.disk.totalBytes()).sum();
    long bytes = holders.stream().mapToLong(node -> node.bytes.amount).sum();
    double replicas = holders.stream().mapToLong(node -> node.replicas.amount).sum();
    double leaders = holders.stream().mapToLong(node -> node.preferredLeaders.amount).sum();
    for (NodeModel node : available) {
      double fairBytes = bytes * (node.disk.totalBytes() / Math.max(1, capacity));
      node.bytes.setRange(fairBytes, Math.max(BYTES_TOLERANCE_MIN, BYTES_TOLERANCE * fairBytes));
      double fairReplicas = replicas / available.size();
      node.replicas.setRange(fairReplicas, REPLICAS_TOLERANCE * fairReplicas);
      double fairLeaders = leaders / available.size();
      node.preferredLeaders.setRange(fairLeaders, LEADERS_TOLERANCE * fairLeaders);
    }
  }

  /** Returns the number of a list's replicas in a node's rack. */
  int replicasInRack(List<Integer> replicas, NodeModel node) {
    int count = 0;
    for (int id : replicas) {
      count += node(id).rack.equals(node.rack) ? 1 : 0;
    }
    return count;
  }

  /**
   * Returns 1 if a replacement spreads replicas better over racks, -1 if worse, and otherwise 0.
   */
  int rackGain(List<Integer> replicas, NodeModel from, NodeModel to) {
    return from.rack.equals(to.rack)
        ? 0
        : Integer.signum(replicasInRack(replicas, from) - replicasInRack(replicas, to) - 1);
  }

  /** Returns the gain for the balance of preferred leaders if a partition gets other replicas. */
  int leaderGain(List<Integer> before, List<Integer> after) {
    NodeModel from = node(before.getFirst());
    NodeModel to = node(after.getFirst());
    return from.id == to.id ? 0 : from.preferredLeaders.gain(to.preferredLeaders, 1);
  }

  /** Returns the best list for a replacement, which is one in use if possible. */
  List<Integer> target(List<Integer> replicas, NodeModel from, NodeModel to) {
    return lists.find(replicas, from.id, to.id).stream()
        .max(
            Comparator.<List<Integer>, Boolean>comparing(list -> !withLongLocks.contains(list))
                .thenComparingInt(list -> leaderGain(replicas, list))
                .thenComparing(list -> list.getFirst().equals(replicas.getFirst())))
        .orElseGet(() -> ReplicaLists.replaced(replicas, from.id, to.id));
  }

  /** Accounts for the move of one partition of a group. */
  void apply(PartitionGroup group, List<Integer> target, long sizeBytes) {
    node(group.replicas.getFirst()).preferredLeaders.amount--;
    node(target.getFirst()).preferredLeaders.amount++;
    for (int id : group.replicas) {
      if (!target.contains(id)) {
        NodeModel node = node(id);
        node.replicas.amount--;
        node.bytes.amount -= sizeBytes;
        node.freedBytes += sizeBytes;
      }
    }
    for (int id : target) {
      if (!group.replicas.contains(id)) {
        NodeModel node = node(id);
        node.replicas.amount++;
        node.bytes.amount += sizeBytes;
        node.partitionHeadroom--;
        addTransfer(group.leader, id, sizeBytes);
      }
    }
  }
}
