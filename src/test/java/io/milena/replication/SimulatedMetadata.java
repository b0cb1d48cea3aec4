package io.milena.replication;

import io.milena.metadata.Decision;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.MetadataInvariants;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The metadata quorum as simulated nodes see it: a single controller that processes commands in
 * order with the production rules, and a log of its decisions.
 */
final class SimulatedMetadata {

  private final ReplicationFault fault;
  private final DecisionContext context;
  private final boolean checked;
  private final List<List<MetadataRecord>> entries = new ArrayList<>();
  private MetadataImage image = MetadataImage.EMPTY;

  /**
   * @param checked whether to validate every image too, which takes longer than everything else
   */
  SimulatedMetadata(
      ReplicationFault fault, int minInSyncReplicas, String durability, boolean checked) {
    this.fault = fault;
    this.checked = checked;
    this.context =
        new DecisionContext(
            Map.of("min.insync.replicas", "" + minInSyncReplicas, "log.durability", durability),
            () -> new Uuid(9, 100 + entries.size()));
  }

  MetadataImage image() {
    return image;
  }

  /** Returns the number of log entries. */
  int end() {
    return entries.size();
  }

  /** Returns the image advanced to an index, which must be above its current index. */
  MetadataImage upTo(MetadataImage from, int index) {
    MetadataImage next = from;
    for (int i = (int) from.appliedIndex(); i < index; i++) {
      next = MetadataReplay.apply(next, i + 1, entries.get(i)).image();
    }
    return next;
  }

  /** Processes a command and applies the resulting records. */
  @SuppressWarnings("unchecked")
  <R extends MetadataReply> R decide(MetadataCommand<R> request) {
    Decision<?> decision = MetadataCore.decide(image, broken(request), context);
    List<MetadataRecord> records = broken(request, decision.records());
    if (!records.isEmpty()) {
      MetadataImage next = MetadataReplay.apply(image, image.appliedIndex() + 1, records).image();
      if (checked) {
        MetadataInvariants.check(next);
        MetadataInvariants.checkOrder(image, next);
      }
      entries.add(records);
      image = next;
    }
    return (R) decision.reply();
  }

  private MetadataCommand<?> broken(MetadataCommand<?> request) {
    if (!(request instanceof MetadataCommand.ChangeInSyncReplicas change)) {
      return request;
    }
    ReplicaSetImage set = image.replicaSets().get(change.setId());
    int partitionEpoch =
        fault == ReplicationFault.PARTITION_EPOCH_IGNORED && set != null
            ? set.partitionEpoch()
            : change.partitionEpoch();
    return new MetadataCommand.ChangeInSyncReplicas(
        change.setId(),
        change.nodeId(),
        change.nodeEpoch(),
        change.leaderEpoch(),
        partitionEpoch,
        change.isr());
  }

  private List<MetadataRecord> broken(MetadataCommand<?> request, List<MetadataRecord> records) {
    if (fault == ReplicationFault.ADDED_PARTITIONS_RAISE_NOTHING
        && request instanceof MetadataCommand.CreatePartitions) {
      return records.stream()
          .filter(record ->
              !(record instanceof MetadataRecord.ReplicaSetChanged changed)
                  || !image.replicaSets().containsKey(changed.set().id()))
          .toList();
    }
    if (fault == ReplicationFault.FENCING_RAISES_NOTHING
        && request instanceof MetadataCommand.FenceNode) {
      return records.stream()
          .filter(record ->
              !(record instanceof MetadataRecord.ReplicaSetChanged(ReplicaSetImage set))
                  || !set.isr().equals(image.replicaSets().get(set.id()).isr()))
          .toList();
    }
    if (fault == ReplicationFault.ALL_REMAIN_ELIGIBLE) {
      return records.stream().map(this::withAllEligible).toList();
    }
    return records;
  }

  private MetadataRecord withAllEligible(MetadataRecord record) {
    if (!(record instanceof MetadataRecord.ReplicaSetChanged(ReplicaSetImage set))) {
      return record;
    }
    ReplicaSetImage before = image.replicaSets().get(set.id());
    if (before == null) {
      return record;
    }
    return new MetadataRecord.ReplicaSetChanged(
        set.next()
            .partitionEpoch(set.partitionEpoch())
            .states(replica ->
                replica.state() == ReplicaState.BEHIND
                        && before.state(replica.nodeId()).isComplete()
                    ? ReplicaState.ELIGIBLE
                    : replica.state())
            .build());
  }
}
