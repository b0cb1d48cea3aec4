package io.milena.metadata.image;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePSet;

/**
 * The goals and restrictions of replica balancing. The metadata stores no plan, so any node can
 * continue the work after a failover.
 *
 * @param modes the mode of each node that is not {@link NodeMode#ACTIVE}
 * @param manual the marks of the partitions whose replicas a client chose, by topic ID and
 *     partition. These move automatically only to leave a node that is being removed.
 * @param retiredDirectories the log directories of decommissioned nodes, which cannot register
 *     again
 * @param rebalanceRequests the number of requests that the current rebalance serves, or 0 if there
 *     is no rebalance
 * @param awaitedNodes the nodes without which the rebalance could not finish, in ascending order.
 *     It is paused for as long as all of them are unavailable.
 * @param growingTopics the sorted IDs of the topics that requested no replication factor, and gain
 *     replicas as brokers join
 */
public record BalanceImage(
    PMap<Integer, NodeMode> modes,
    PMap<Uuid, PMap<Integer, PlacementMark>> manual,
    PSet<Uuid> retiredDirectories,
    int rebalanceRequests,
    List<Integer> awaitedNodes,
    PSet<Uuid> growingTopics) {

  /** The image before the first record. */
  public static final BalanceImage EMPTY =
      new BalanceImage(
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePSet.empty(),
          0,
          List.of(),
          TreePSet.empty());

  public NodeMode mode(int nodeId) {
    return modes.getOrDefault(nodeId, NodeMode.ACTIVE);
  }

  public boolean isDecommissioning(int nodeId) {
    return mode(nodeId) == NodeMode.DECOMMISSIONING;
  }

  /** Returns whether a rebalance is running or paused. */
  public boolean isRebalancing() {
    return rebalanceRequests > 0;
  }

  /** Returns the manually placed partitions of a topic. */
  public Set<Integer> manualPartitions(Uuid topicId) {
    return marks(topicId).keySet();
  }

  /** Returns who chose the replicas of a partition. */
  public PlacementMark mark(Uuid topicId, int partition) {
    return marks(topicId).getOrDefault(partition, PlacementMark.AUTOMATIC);
  }

  /** Returns whether a client requested the current or latest reassignment of a partition. */
  public boolean isReassignedManually(Uuid topicId, int partition) {
    return mark(topicId, partition) == PlacementMark.MANUAL;
  }

  private PMap<Integer, PlacementMark> marks(Uuid topicId) {
    return manual.getOrDefault(topicId, HashTreePMap.empty());
  }

  BalanceImage with(BalanceRecord record) {
    return switch (record) {
      case BalanceRecord.ModeChanged(int nodeId, NodeMode mode) ->
          new BalanceImage(
              mode == NodeMode.ACTIVE ? modes.minus(nodeId) : modes.plus(nodeId, mode),
              manual,
              retiredDirectories,
              rebalanceRequests,
              awaitedNodes,
              growingTopics);
      case BalanceRecord.PlacementMarked(
              Uuid topicId,
              List<Integer> changed,
              PlacementMark mark) -> {
        PMap<Integer, PlacementMark> marks = marks(topicId);
        for (int partition : changed) {
          marks =
              mark == PlacementMark.AUTOMATIC
                  ? marks.minus(partition)
                  : marks.plus(partition, mark);
        }
        yield withManual(topicId, marks);
      }
      case BalanceRecord.DirectoryRetired(Uuid directoryId) ->
          new BalanceImage(
              modes,
              manual,
              retiredDirectories.plus(directoryId),
              rebalanceRequests,
              awaitedNodes,
              growingTopics);
      case BalanceRecord.RebalanceChanged(int requests, List<Integer> awaited) ->
          new BalanceImage(modes, manual, retiredDirectories, requests, awaited, growingTopics);
      case BalanceRecord.GrowthChanged(Uuid topicId, boolean grows) ->
          new BalanceImage(
              modes,
              manual,
              retiredDirectories,
              rebalanceRequests,
              awaitedNodes,
              grows ? growingTopics.plus(topicId) : growingTopics.minus(topicId));
    };
  }

  BalanceImage withoutNode(int nodeId) {
    return with(new BalanceRecord.ModeChanged(nodeId, NodeMode.ACTIVE));
  }

  BalanceImage withoutTopic(Uuid topicId) {
    return withManual(topicId, HashTreePMap.empty())
        .with(new BalanceRecord.GrowthChanged(topicId, false));
  }

  private BalanceImage withManual(Uuid topicId, PMap<Integer, PlacementMark> marks) {
    return new BalanceImage(
        modes,
        marks.isEmpty() ? manual.minus(topicId) : manual.plus(topicId, marks),
        retiredDirectories,
        rebalanceRequests,
        awaitedNodes,
        growingTopics);
  }

  /** Returns the records that rebuild this image from an empty one, in a deterministic order. */
  List<BalanceRecord> toRecords() {
    List<BalanceRecord> records = new ArrayList<>();
    new TreeMap<>(modes)
        .forEach((node, mode) -> records.add(new BalanceRecord.ModeChanged(node, mode)));
    for (Uuid topicId : new TreeSet<>(manual.keySet())) {
      manualPartitions(topicId).stream()
          .sorted()
          .collect(
              Collectors.groupingBy(each -> mark(topicId, each), TreeMap::new, Collectors.toList()))
          .forEach((mark, partitions) ->
              records.add(new BalanceRecord.PlacementMarked(topicId, partitions, mark)));
    }
    retiredDirectories.stream()
        .sorted()
        .map(BalanceRecord.DirectoryRetired::new)
        .forEach(records::add);
    if (isRebalancing()) {
      records.add(new BalanceRecord.RebalanceChanged(rebalanceRequests, awaitedNodes));
    }
    growingTopics.forEach(topicId -> records.add(new BalanceRecord.GrowthChanged(topicId, true)));
    return records;
  }
}
