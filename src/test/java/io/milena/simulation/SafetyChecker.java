package io.milena.simulation;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.CompactedCopy;
import io.milena.replication.ConsumerState;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Checks the safety invariants after every change of a replica and every response to a client.
 *
 * <ol>
 *   <li>An undamaged node never discards a committed record, unless the loss was accepted. It may
 *       quarantine one that was lost while an election did not wait for the node.
 *   <li>A client receives the committed records or an error.
 *   <li>The crash of a process takes a replica offline only if it was discarding its whole log.
 * </ol>
 *
 * <p>The second invariant cannot hold if {@code min.insync.replicas} nodes have lost data in one
 * round, or stay down for longer than an election waits, because they may have had the only copies
 * of a record. It is suspended for a partition whose leader then lacks committed records.
 */
final class SafetyChecker {

  private record Copy(int nodeId, TopicPartition partition) {}

  private record Watched(SimulatedBroker.Incarnation node, @Nullable Replica replica) {}

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final Map<TopicPartition, History> histories = new HashMap<>();
  private final Map<Copy, Watched> watched = new HashMap<>();

  /** The last view of each replica. */
  private final Map<Copy, LogView> logs = new HashMap<>();

  /**
   * The committed offset when a write was interrupted. A truncation may have removed what followed.
   */
  private final Map<Copy, Long> committedAtCrash = new HashMap<>();

  /** The nodes whose files were damaged in this round, or that lost acknowledged writes. */
  private final Set<Integer> faulty = new HashSet<>();

  /**
   * The nodes that had corrupt files or lost power in any round. A power failure can leave a gap
   * between unflushed segments.
   */
  private final Set<Integer> everFaulty = new HashSet<>();

  /** The node whose replicas may go offline although their records are intact, or -1. */
  int nodeWithHangingFile = -1;

  private boolean isLossAccepted;
  long acknowledged;

  SafetyChecker(ClusterSimulation cluster) {
    this.cluster = cluster;
    this.time = cluster.time;
  }

  History history(TopicPartition partition) {
    return histories.computeIfAbsent(partition, _ -> new History());
  }

  /** Must be called while every node is healthy and in sync. */
  void beginRound() {
    faulty.clear();
    for (History history : histories.values()) {
      history.hasTimedOut = false;
      history.hasForked = false;
    }
  }

  void onDamage(int nodeId) {
    everFaulty.add(nodeId);
    faulty.add(nodeId);
  }

  /** Notes a crash inside a disk operation, whose effect becomes visible only after the restart. */
  void onInterruptedWrite(int nodeId) {
    histories.forEach((partition, history) ->
        committedAtCrash.put(new Copy(nodeId, partition), history.endOffset()));
  }

  void onFailedFlush(int nodeId) {
    everFaulty.add(nodeId);
  }

  /** Checks that no log relies on the page cache alone. Every replica must be online. */
  void onRecovered() {
    for (SimulatedBroker node : cluster.nodes) {
      List<String> files = node.disk.filesWithUnwritablePages();
      files.removeIf(file -> !file.matches(".*-\\d+/(manifest|\\d+\\.log)"));
      if (!files.isEmpty()) {
        time.violate("node %d trusts %s, whose flush has failed", node.id, files);
      }
    }
  }

  void onPowerFailure(int nodeId) {
    everFaulty.add(nodeId);
    if (cluster.settings.isFsync()) {
      // The node has lost only what it had not acknowledged.
      logs.keySet().removeIf(copy -> copy.nodeId() == nodeId);
    } else {
      faulty.add(nodeId);
    }
  }

  /**
   * Returns whether so many nodes have lost data or stayed down that the others may lack a record.
   */
  boolean mayHaveLostLastCopy() {
    boolean hasTimedOut = histories.values().stream().anyMatch(history -> history.hasTimedOut);
    return !faulty.isEmpty()
        && faulty.size() + (hasTimedOut ? 1 : 0) >= cluster.settings.minInSyncReplicas();
  }

  /** Records that the operator has allowed unclean elections. */
  void onLossAccepted() {
    isLossAccepted = true;
  }

  boolean hasLoss() {
    return isLossAccepted || histories.values().stream().anyMatch(history -> history.hasLoss);
  }

  void onDeletion(TopicPartition partition, long offset) {
    history(partition).deletedTo = Math.max(history(partition).deletedTo, offset);
  }

  void onDecided(MetadataImage before, MetadataImage after) {
    for (TopicPartition partition : cluster.checkedPartitions(before)) {
      ReplicaSetImage old = cluster.setOf(before, partition);
      ReplicaSetImage set = cluster.setOf(after, partition);
      checkElection(history(partition), old, set);
      for (int nodeId : set.offline()) {
        if (!old.offline().contains(nodeId)) {
          checkOffline(new Copy(nodeId, partition), set);
        }
      }
      for (int removed : old.replicas()) {
        if (!set.replicas().contains(removed)) {
          // The same decision can begin to add the next replica of an internal topic.
          List<Integer> targets = new ArrayList<>(set.targetReplicas());
          if (Topic.isInternal(partition.topic())) {
            targets.removeAll(set.addingReplicas());
          }
          boolean isNeeded =
              after.canLead(removed)
                  ? !set.isr().containsAll(targets)
                  : set.isr().size()
                      < Math.min(cluster.settings.minInSyncReplicas(), set.replicas().size());
          if (old.isr().contains(removed) && isNeeded) {
            time.violate(
                "the in-sync replica of %s on node %d is removed too early: %s",
                partition, removed, set);
          }
          logs.remove(new Copy(removed, partition));
        }
      }
    }
  }

  private void checkOffline(Copy copy, ReplicaSetImage set) {
    // A follower discards its whole log if it has missed a purge, or if the leader's log starts
    // after its end. After a crash during that, it has really lost what its checkpoints describe.
    LogView last = logs.get(copy);
    boolean mayHaveDiscardedLog =
        cluster.settings.isCompacted(copy.partition().topic())
            || last == null
            || history(copy.partition()).endIn(last) <= dispensableTo(copy);
    boolean isFaulty = everFaulty.contains(copy.nodeId()) || copy.nodeId() == nodeWithHangingFile;
    if (!isFaulty && !mayHaveDiscardedLog && !hasLoss()) {
      time.violate("undamaged %s is offline: %s", copy, set);
    }
  }

  private void checkElection(History history, ReplicaSetImage old, ReplicaSetImage set) {
    if (old.leader() != ReplicaSetImage.NO_LEADER) {
      history.ledUntilMs = time.nowMs();
      return;
    }
    boolean hasTimedOut =
        time.nowMs() - history.ledUntilMs >= SimulatedBroker.ABSENT_REPLICA_WAIT.toMillis();
    if (set.lossAcceptedEpoch() > old.lossAcceptedEpoch() && !isLossAccepted) {
      // No witness remains after a dispute of a leader that was elected without an absent replica.
      boolean followsLoss = hasLoss() && old.unconfirmedEpoch() >= 0;
      if (faulty.size() < cluster.settings.minInSyncReplicas() && !followsLoss) {
        time.violate(
            "an election accepts a loss, although only nodes %s are faulty: %s", faulty, set);
      }
      history.isLossAccepted |= hasTimedOut;
    }
    history.hasTimedOut |= hasTimedOut && set.leader() != ReplicaSetImage.NO_LEADER;
  }

  /** Starts to check the replicas that a node has created since the last call. */
  void watch(int nodeId, SimulatedBroker.Incarnation node) {
    for (TopicPartition partition : cluster.checkedPartitions()) {
      Copy copy = new Copy(nodeId, partition);
      Replica replica = node.replica(partition);
      Watched before = watched.put(copy, new Watched(node, replica));
      if (before != null && before.node() == node && before.replica() == replica) {
        continue;
      }
      if (before != null && before.node() == node && before.replica() != null) {
        logs.remove(copy); // A reassignment has removed the replica.
      }
      if (replica != null) {
        replica.addListener(() -> {
          if (node.process.isAlive()) {
            onView(copy, replica.view(), node.replica(partition) == replica);
          }
        });
      }
    }
  }

  private void onView(Copy copy, ReplicaView view, boolean isAssigned) {
    History history = history(copy.partition());
    if (view.role() == ReplicaRole.OFFLINE || isLossAccepted) {
      return;
    }
    ReplicaSetImage set = cluster.setOf(cluster.quorum.image(), copy.partition());
    LogView log = view.log();
    cluster.clocks.onView(copy.nodeId(), copy.partition(), log);
    LogView before =
        isAssigned && set.replicas().contains(copy.nodeId()) ? logs.put(copy, log) : null;
    history.purgedTo =
        Math.max(history.purgedTo, CompactedCopy.reported(log.compaction(), log).purgedOffset());
    if (before != null
        && before != log
        && !faulty.contains(copy.nodeId())
        && !history.isLossAccepted) {
      checkNothingDiscarded(copy, history, before, log, requiredEnd(copy, view, set));
    }
    committedAtCrash.remove(copy);
    if (view.role() == ReplicaRole.LEADER && !history.hasLoss) {
      checkLeader(copy, history, view, view.leaderEpoch() == set.leaderEpoch());
    }
  }

  /** Returns the offset below which a leader may lack the records. */
  private long dispensableTo(Copy copy) {
    return Math.max(deletedTo(copy), cluster.clocks.expiredTo(copy.partition()));
  }

  /**
   * Returns whether a healthy replica has discarded records that only a wrong clock has expired.
   */
  private boolean hasCopiedExpiration(Copy copy, History history, LogView before, LogView log) {
    long discardedTo = Math.min(log.logStartOffset(), history.endIn(before));
    return discardedTo > Math.max(deletedTo(copy), before.logStartOffset())
        && !cluster.clocks.isUnprotected(copy.nodeId())
        && !isQuarantined(copy, discardedTo - 1);
  }

  /** Returns the offset below which the records are deleted or in the bucket. */
  private long deletedTo(Copy copy) {
    MetadataImage image = cluster.quorum.image();
    return Math.max(
        history(copy.partition()).deletedTo,
        image
            .tier()
            .pointer(image.topic(copy.partition().topic()).id(), copy.partition().partition())
            .tieredEndOffset());
  }

  /**
   * Returns the end of the committed records that a replica must not discard. A follower outside
   * the ISR can still truncate for a previous leader while the next one commits the same records.
   * That commit has not counted the follower's copy.
   */
  private long requiredEnd(Copy copy, ReplicaView view, ReplicaSetImage set) {
    boolean followsPreviousLeader =
        view.role() == ReplicaRole.FOLLOWER
            && view.leaderEpoch() >= 0
            && view.leaderEpoch() < set.leaderEpoch()
            && !set.isr().contains(copy.nodeId())
            && !set.elr().contains(copy.nodeId());
    long end = committedAtCrash.getOrDefault(copy, Long.MAX_VALUE);
    return followsPreviousLeader
        ? Math.min(end, history(copy.partition()).endOffsetAsOf(view.leaderEpoch()))
        : end;
  }

  private void checkNothingDiscarded(
      Copy copy, History history, LogView before, LogView log, long requiredEnd) {
    if (log.logStartOffset() > Math.max(dispensableTo(copy), before.logStartOffset())
        || (log.logStartOffset() > before.logStartOffset()
            && hasCopiedExpiration(copy, history, before, log))) {
      time.violate(
          "undamaged %s now starts at %d, but only %d records were deleted",
          copy, log.logStartOffset(), history.deletedTo);
    }
    if (log.logEndOffset() >= before.logEndOffset()) {
      return;
    }
    // A replica that has missed a purged record is copied again. A crash can interrupt the
    // deletion of its old segments.
    boolean isRebuilt =
        (log.logStartOffset() == log.logEndOffset() || committedAtCrash.containsKey(copy))
            && (history.endIn(before) < history.purgedTo
                || before.compaction().isPartial(before.logEndOffset()));
    long had = Math.min(history.endIn(before), requiredEnd);
    if (history.endIn(log) < had
        && had > dispensableTo(copy)
        && !isRebuilt
        && !(history.hasLoss
            && (history.hasTimedOut || history.hasForked)
            && isQuarantined(copy, had - 1))) {
      time.violate(
          "undamaged %s discarded committed records: it had %d, and now ends at %d",
          copy, had, log.logEndOffset());
    }
  }

  private boolean isQuarantined(Copy copy, long offset) {
    String segment = ".*/" + copy.partition() + "\\..*-stray/.*";
    try (Stream<Path> files = Files.walk(cluster.node(copy.nodeId()).disk.root())) {
      for (Path file : files.filter(path -> path.toString().matches(segment)).toList()) {
        for (RecordBatch batch :
            MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(file))).batches()) {
          if (batch.lastOffset() == offset) {
            return true;
          }
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void checkLeader(Copy copy, History history, ReplicaView view, boolean isCurrent) {
    LogView log = view.log();
    boolean lacksRecords =
        history.endIn(log) < history.endOffset()
            && (isCurrent || view.highWatermark() > history.endIn(log));
    if (lacksRecords || log.logStartOffset() > dispensableTo(copy) || !history.commit(view)) {
      if (mayHaveLostLastCopy()) {
        time.trace("{} leads without committed records, which the faults explain", copy);
        history.hasLoss = true;
        history.hasForked = history.endIn(log) < view.epochStartOffset();
      } else {
        time.violate(
            "%s leads with offsets %d to %d, of which those below %d are committed, but the"
                + " committed offsets are %d to %d",
            copy,
            log.logStartOffset(),
            log.logEndOffset(),
            history.endIn(log),
            history.deletedTo,
            history.endOffset());
      }
    } else if (faulty.contains(copy.nodeId())
        && mayHaveLostLastCopy()
        && hasLostOnlyCopy(copy, history, log)) {
      time.trace("{} leads with a gap that no undamaged replica can fill", copy);
      history.hasLoss = true;
    }
  }

  /** Returns whether a log has a gap among the committed records that no undamaged node has. */
  private boolean hasLostOnlyCopy(Copy copy, History history, LogView log) {
    long heldByOthers =
        logs.entrySet().stream()
            .filter(each -> each.getKey().partition().equals(copy.partition()))
            .filter(each -> !faulty.contains(each.getKey().nodeId()))
            .mapToLong(each -> history.endIn(each.getValue()))
            .reduce(log.logStartOffset(), Math::max);
    for (long offset = heldByOthers; offset < history.endIn(log); offset++) {
      try {
        var _ = log.readVerified(offset, 1, Long.MAX_VALUE, true, new CheckBudget());
      } catch (IOException unreadable) {
        // A loss remains an error for the readers of every replica. The coordinators, on which
        // Kafka's clients rely, wait for an operator, and the checks cannot read across a gap.
        if (unreadable instanceof CorruptSegmentException
            && (log.losses().stream().anyMatch(loss -> loss.kind() != LostRange.Kind.CORRUPT)
                || !copy.partition().topic().equals(RunSettings.TOPIC))) {
          return true;
        }
      }
    }
    return false;
  }

  void onAcknowledged(TopicPartition partition, RecordBatch batch) {
    acknowledged++;
    History history = history(partition);
    if (!history.hasLoss && !isLossAccepted && !history.contains(batch, false)) {
      time.violate(
          "offset %d of %s was acknowledged before it was committed",
          batch.baseOffset(), partition);
    }
  }

  /** Checks the result of reading a replica from its log start offset to its high watermark. */
  void onConsumed(
      int nodeId,
      TopicPartition partition,
      ReplicaView view,
      List<RecordBatch> batches,
      List<LogView.AbortedTransaction> aborted) {
    History history = history(partition);
    if (history.hasLoss || isLossAccepted) {
      return;
    }
    Copy copy = new Copy(nodeId, partition);
    boolean isCompacted = cluster.settings.isCompacted(partition.topic());
    for (RecordBatch batch : batches) {
      if (!history.contains(batch, isCompacted)) {
        time.violate(
            "%s serves a batch at offset %d that was not committed", copy, batch.baseOffset());
        return;
      }
    }
    long start = view.log().logStartOffset();
    long end = view.highWatermark();
    if (!isCompacted) {
      long expected =
          history.batches().stream()
              .filter(batch -> batch.lastOffset() >= start && batch.baseOffset() < end)
              .count();
      if (start < end && batches.size() != expected) {
        time.violate(
            "%s serves %d of the %d batches from offset %d to %d",
            copy, batches.size(), expected, start, end);
      }
    }
    // After a restart, the high watermark can be below records that superseded earlier ones.
    if (start < end
        && partition.topic().equals(RunSettings.TOPIC)
        && end >= view.log().compaction().compactedOffset()
        && start >= history.deletedTo) {
      ConsumerState expected = ConsumerState.of(history.batches(), start, end);
      ConsumerState actual = ConsumerState.of(batches, start, end);
      if (!actual.equals(expected)) {
        time.violate(
            "%s serves %s instead of %s: %s%nCommitted: %s",
            copy, actual, expected, describe(batches), describe(history.batches()));
      }
    }
    checkAbortedTransactions(copy, batches, aborted);
  }

  /** Applies the list of aborted transactions as a {@code read_committed} consumer does. */
  private void checkAbortedTransactions(
      Copy copy, List<RecordBatch> batches, List<LogView.AbortedTransaction> aborted) {
    ConsumerState.Transactions outcomes = ConsumerState.Transactions.of(batches);
    List<LogView.AbortedTransaction> pending = new ArrayList<>(aborted);
    Set<Long> aborting = new HashSet<>();
    for (RecordBatch batch : batches) {
      while (!pending.isEmpty() && pending.getFirst().firstOffset() <= batch.lastOffset()) {
        aborting.add(pending.removeFirst().producerId());
      }
      if (!batch.isTransactional() || !batch.iterator().hasNext()) {
        continue;
      }
      if (batch.isControlBatch()) {
        aborting.remove(batch.producerId());
      } else if (batch.baseOffset()
              < outcomes.firstOpenOffsets().getOrDefault(batch.producerId(), Long.MAX_VALUE)
          && outcomes.isVisible(batch) == aborting.contains(batch.producerId())) {
        time.violate(
            "%s reports the wrong outcome for the transaction at offset %d: %s in %s",
            copy, batch.baseOffset(), aborted, describe(batches));
      }
    }
  }

  private static List<String> describe(List<RecordBatch> batches) {
    return batches.stream()
        .map(batch ->
            batch.baseOffset()
                + (batch.isTransactional() ? "/p" + batch.producerId() : "")
                + describeRecords(batch))
        .toList();
  }

  private static String describeRecords(RecordBatch batch) {
    Iterator<org.apache.kafka.common.record.internal.Record> records = batch.iterator();
    if (!records.hasNext()) {
      return " empty";
    }
    return batch.isControlBatch() ? " " + ControlRecordType.parse(records.next().key()) : "";
  }
}
