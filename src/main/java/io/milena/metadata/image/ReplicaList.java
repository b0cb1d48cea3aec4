package io.milena.metadata.image;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The replicas of a set. It caches the lists of node IDs that requests read for each partition. */
public final class ReplicaList {

  final List<ReplicaImage> all;
  final List<Integer> nodeIds;
  final List<Integer> isr;
  final List<Integer> offline;
  final List<Integer> adding;
  final List<Integer> removing;

  ReplicaList(List<ReplicaImage> replicas) {
    all = List.copyOf(replicas);
    nodeIds = select(_ -> true);
    isr = select(replica -> replica.state() == ReplicaState.IN_SYNC);
    offline = select(ReplicaImage::isOffline);
    adding = select(ReplicaImage::isAdding);
    removing = select(ReplicaImage::isRemoving);
  }

  List<Integer> select(Predicate<ReplicaImage> filter) {
    List<Integer> selected = new ArrayList<>();
    for (ReplicaImage replica : all) {
      if (filter.test(replica)) {
        selected.add(replica.nodeId());
      }
    }
    return List.copyOf(selected);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ReplicaList list && all.equals(list.all);
  }

  @Override
  public int hashCode() {
    return all.hashCode();
  }

  @Override
  public String toString() {
    return all.toString();
  }
}
