package io.milena.broker.monitor.health;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A problem that stalls some partitions of a topic or puts their data at risk. Partitions of a
 * topic that have the same problem are reported together.
 *
 * @param partitions the partition indexes, in ascending order
 * @param state the state of the first partition, which is representative of all
 * @param minInSync the {@code min.insync.replicas} that applies to the partitions
 * @param reason a human-readable explanation of which replica is missing and what the effect is
 */
public record PartitionHealthIssue(
    Kind kind,
    String topic,
    List<Integer> partitions,
    PartitionState state,
    int minInSync,
    String reason) {

  /** The kinds of problem, from most to least severe. */
  public enum Kind {
    NO_LEADER,
    /** The leader's disk is full. */
    DISK_FULL,
    BELOW_MIN_IN_SYNC,
    /** The high watermark is stalled because an in-sync replica is not keeping up. */
    HELD_BACK,
    UNDER_REPLICATED;

    /** Returns whether the partitions cannot take {@code acks=all} writes. */
    public boolean stopsWrites() {
      return this != UNDER_REPLICATED;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  public PartitionHealthIssue {
    partitions = List.copyOf(partitions);
  }

  /**
   * Finds the problems of the given partitions.
   *
   * @param nodes the state of every known node
   * @param minInSync returns the {@code min.insync.replicas} that applies to a partition
   * @param stallReasons the stall reasons that the nodes have reported
   * @return the problems, ordered by severity and then by the order of the partitions
   */
  public static List<PartitionHealthIssue> find(
      List<PartitionState> partitions,
      Map<Integer, NodeState> nodes,
      ToIntFunction<PartitionState> minInSync,
      List<ReplicaStallReason> stallReasons) {
    record IssueGroup(
        Kind kind,
        String topic,
        int minInSync,
        int leader,
        Set<Integer> inSync,
        Set<Integer> missing,
        List<Integer> waitsFor,
        List<String> faults,
        String whyNoLeader) {}
    Map<IssueGroup, List<PartitionState>> found = new LinkedHashMap<>();
    Nodes known = new Nodes(nodes, stallReasons);
    for (PartitionState partition : partitions) {
      int min = minInSync.applyAsInt(partition);
      Kind kind = kind(partition, min, known);
      if (kind != null) {
        found
            .computeIfAbsent(
                new IssueGroup(
                    kind,
                    partition.topic(),
                    min,
                    kind == Kind.DISK_FULL ? partition.leader() : PartitionState.NO_LEADER,
                    Set.copyOf(partition.inSync()),
                    Set.copyOf(partition.missing()),
                    kind == Kind.HELD_BACK ? known.waitedFor(partition) : List.of(),
                    known.faults(partition),
                    kind == Kind.NO_LEADER ? explainMissingLeader(partition, nodes) : ""),
                _ -> new ArrayList<>())
            .add(partition);
      }
    }
    return found.entrySet().stream()
        .map(entry -> {
          PartitionState first = entry.getValue().getFirst();
          int min = entry.getKey().minInSync();
          return new PartitionHealthIssue(
              entry.getKey().kind(),
              first.topic(),
              entry.getValue().stream().map(PartitionState::partition).sorted().toList(),
              first,
              min,
              reason(entry.getKey().kind(), first, known, min));
        })
        .sorted((left, right) -> left.kind().compareTo(right.kind()))
        .toList();
  }

  private static @Nullable Kind kind(PartitionState partition, int min, Nodes nodes) {
    if (!partition.hasLeader()) {
      return Kind.NO_LEADER;
    } else if (nodes.ofLeader(partition).withoutSpace()) {
      return Kind.DISK_FULL;
    } else if (partition.inSync().size() < Math.min(min, partition.replicationFactor())) {
      return Kind.BELOW_MIN_IN_SYNC;
    } else if (!nodes.waitedFor(partition).isEmpty()) {
      return Kind.HELD_BACK;
    }
    return partition.isUnderReplicated() ? Kind.UNDER_REPLICATED : null;
  }

  /** The states of the nodes and the stall reasons that they have reported. */
  private record Nodes(
      Map<Integer, NodeState> states,
      Map<Replica, ReplicaStallReason> stallReasons,
      Set<Integer> withoutSpace) {

    private record Replica(int node, String topic, int partition) implements Comparable<Replica> {
      private static final Comparator<Replica> ORDER =
          Comparator.comparingInt(Replica::node)
              .thenComparing(Replica::topic)
              .thenComparingInt(Replica::partition);

      @Override
      public int compareTo(Replica other) {
        return ORDER.compare(this, other);
      }
    }

    Nodes(Map<Integer, NodeState> states, List<ReplicaStallReason> reported) {
      this(states, new HashMap<>(), new HashSet<>());
      for (ReplicaStallReason each : reported) {
        stallReasons.putIfAbsent(new Replica(each.node(), each.topic(), each.partition()), each);
        if (each.withoutSpace()) {
          withoutSpace.add(each.node());
        }
      }
    }

    ReplicaStallReason ofLeader(PartitionState partition) {
      return stallReasons.getOrDefault(
          new Replica(partition.leader(), partition.topic(), partition.partition()),
          new ReplicaStallReason(
              partition.leader(), partition.topic(), partition.partition(), false, List.of()));
    }

    /** Returns the stalled disk or the failed link of a node's replica, or null. */
    @Nullable String fault(int node, PartitionState partition) {
      ReplicaStallReason reason =
          stallReasons.get(new Replica(node, partition.topic(), partition.partition()));
      return reason == null ? null : reason.fault();
    }

    List<String> faults(PartitionState partition) {
      return partition.replicas().stream()
          .sorted()
          .map(node -> fault(node, partition))
          .filter(Objects::nonNull)
          .toList();
    }

    /** Returns the nodes for which a write waits, or would wait if the partition is idle. */
    List<Integer> waitedFor(PartitionState partition) {
      return Stream.concat(
              ofLeader(partition).waitsFor().stream(),
              partition.inSync().stream().filter(node -> fault(node, partition) != null))
          .distinct()
          .toList();
    }

    boolean isWithoutSpace(int node) {
      return withoutSpace.contains(node);
    }

    String asMissing(int node, PartitionState partition) {
      return "node "
          + node
          + " "
          + (isWithoutSpace(node)
              ? "has a full disk and will rejoin when space is available"
              : Objects.requireNonNullElse(
                  fault(node, partition), state(states, node).asMissingReplica()));
    }
  }

  private static String reason(Kind kind, PartitionState partition, Nodes nodes, int minInSync) {
    return switch (kind) {
      case NO_LEADER -> "reads and writes fail: " + explainMissingLeader(partition, nodes.states());
      case DISK_FULL ->
          ("writes fail, but reads continue: the disk of the leader, node %d, is full. Free some"
                  + " space or shorten retention, and writes resume automatically. If the disk has"
                  + " space, the node has run out of file descriptors or memory: check its log")
              .formatted(partition.leader());
      case HELD_BACK ->
          "acks=all requests are stalled, and consumers see no new records: "
              + nodes.waitedFor(partition).stream()
                  .map(node -> whyWaited(node, partition, nodes))
                  .collect(Collectors.joining(", "))
              + (partition.missing().isEmpty() ? "" : "; " + whyMissing(partition, nodes));
      case BELOW_MIN_IN_SYNC ->
          "acks=all requests are rejected: only %s %s in sync, and min.insync.replicas is %d; %s"
              .formatted(
                  nodes(partition.inSync()),
                  partition.inSync().size() == 1 ? "is" : "are",
                  minInSync,
                  whyMissing(partition, nodes));
      case UNDER_REPLICATED ->
          "available with %d of %d replicas in sync; %s"
              .formatted(
                  partition.inSync().size(),
                  partition.replicationFactor(),
                  whyMissing(partition, nodes));
    };
  }

  /** States what is known about each replica of a partition without a leader, and the remedy. */
  public static String explainMissingLeader(
      PartitionState partition, Map<Integer, NodeState> nodes) {
    List<Integer> replicas = partition.replicas().stream().sorted().toList();
    List<Integer> absent =
        replicas.stream().filter(node -> state(nodes, node) != NodeState.LIVE).toList();
    List<Integer> diverged =
        absent.stream().filter(node -> state(nodes, node) == NodeState.DIVERGED).toList();
    if (!diverged.isEmpty()) {
      return "the metadata of " + nodes(diverged) + " has diverged. Resolve that first";
    }
    if (replicas.size() == 1) {
      return "the only replica is on %s, which %s"
          .formatted(
              nodes(replicas),
              absent.isEmpty()
                  ? "cannot use its log. If its disk is not mounted, mount the disk. If the disk"
                      + " was replaced, see docs/operations/replace-a-disk.md to accept the loss."
                      + " Otherwise check the node's log"
                  : state(nodes, absent.getFirst()).asMissingReplica() + ". Start it");
    }
    Map<String, List<Integer>> byState = new LinkedHashMap<>();
    for (int node : replicas) {
      String known = "(%s) %s".formatted(state(nodes, node), knownRecords(partition, node));
      byState.computeIfAbsent(known, _ -> new ArrayList<>()).add(node);
    }
    return byState.entrySet().stream()
            .map(same -> nodes(same.getValue()) + " " + same.getKey())
            .collect(Collectors.joining("; "))
        + (absent.isEmpty()
            ? ". Check the logs of these nodes for lost files and failed disks"
            : ". Start " + nodes(absent))
        + (absent.size() == replicas.size()
            ? ""
            : ". If no leader is elected, 'bin/milena cluster elect --unclean' shows what"
                + " would be lost and elects the most complete live replica");
  }

  private static String knownRecords(PartitionState partition, int node) {
    if (partition.inSync().contains(node) || partition.eligible().contains(node)) {
      return "had all committed records";
    }
    return partition.unconfirmed().contains(node)
        ? "had all committed records before a restart or a failure"
        : "may lack committed records";
  }

  private static String whyMissing(PartitionState partition, Nodes nodes) {
    return partition.missing().stream()
        .map(node -> nodes.asMissing(node, partition))
        .collect(Collectors.joining(", "));
  }

  private static String whyWaited(int node, PartitionState partition, Nodes nodes) {
    if (nodes.isWithoutSpace(node)) {
      return "the disk of node " + node + " is full";
    }
    String fault = nodes.fault(node, partition);
    if (fault != null) {
      return "node " + node + " " + fault;
    }
    return node == partition.leader()
        ? "the disk of the leader, node " + node + ", is not completing flushes"
        : "node "
            + node
            + " is in the ISR but is not fetching; unless it catches up within"
            + " replica.lag.time.max.ms, it is removed from the ISR, provided that the metadata"
            + " quorum is available";
  }

  private static NodeState state(Map<Integer, NodeState> nodes, int node) {
    return nodes.getOrDefault(node, NodeState.UNKNOWN);
  }

  private static String nodes(Iterable<Integer> ids) {
    List<String> texts = new ArrayList<>();
    ids.forEach(id -> texts.add(String.valueOf(id)));
    return (texts.size() == 1 ? "node " : "nodes ") + String.join(", ", texts);
  }

  /** Formats the partition indexes as ranges, such as {@code 0-3,7}. */
  public String ranges() {
    return ranges(partitions);
  }

  /** Formats ascending numbers as ranges. */
  public static String ranges(List<Integer> partitions) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < partitions.size(); ) {
      int last = i;
      while (last + 1 < partitions.size() && partitions.get(last + 1) == partitions.get(last) + 1) {
        last++;
      }
      text.append(text.isEmpty() ? "" : ",").append(partitions.get(i));
      if (last > i) {
        text.append('-').append(partitions.get(last));
      }
      i = last + 1;
    }
    return text.toString();
  }
}
