package io.milena.metadata.placement;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.image.Completeness;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.placement.LogSummary.Condition;
import io.milena.metadata.placement.LogSummary.Position;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the leader of a partition by comparing the logs of its replicas. This is necessary when
 * every replica that had all committed records has restarted since, because the files of any one of
 * them may have been damaged or replaced by an old copy in the meantime. It extends the unclean
 * recovery of KIP-966, which compares logs only after machine crashes.
 *
 * <p>A <em>witness</em> is a member of the last known ELR that is not known to have lost anything.
 * If only one node is faulty, one of any two witnesses has all committed records, so two witnesses
 * decide at once. A single witness must be confirmed by all other replicas. If one of them stays
 * down, the witness is elected after a timeout, and the absent replica {@linkplain
 * io.milena.metadata.command.MetadataCommand.DisputeLeader disputes} it if it has more.
 *
 * <p>The epoch of the last record is not enough, because a log can end in uncommitted records of a
 * later epoch than the committed ones (Figure 8 of the Raft paper). Diverging logs are therefore
 * ordered by {@link LogSummary#lastAgreedEpoch}. If either may still be the committed one, the
 * result is {@link Completeness#UNCONFIRMED}.
 */
public final class LogComparison {

  /**
   * The responses of the replicas for one partition.
   *
   * @param logs the summaries by node ID
   * @param unusable the nodes that have responded that they cannot read their logs
   * @param live the nodes that are expected to respond
   * @param hasTimedOut whether the election has waited long enough for absent replicas
   */
  public record Responses(
      Map<Integer, LogSummary> logs,
      Set<Integer> unusable,
      Set<Integer> live,
      boolean hasTimedOut) {}

  /** The result of a comparison. */
  public sealed interface Outcome {}

  /**
   * A leader can be elected.
   *
   * @param candidates the nodes whose logs are equally good, in order of preference; not empty
   */
  public record Elected(List<Integer> candidates, Completeness completeness) implements Outcome {}

  /** No leader can be elected yet. */
  public enum Undecided implements Outcome {
    /** A replica that has not responded may have more records. */
    AWAITS_REPLICAS,
    /** No log has all committed records, and no unclean election is allowed. */
    LACKS_RECORDS
  }

  private final ReplicaSetImage set;
  private final Responses responses;

  /** The nodes that have sent a summary, in order of preference. */
  private final List<Integer> responded;

  private final List<Integer> witnesses;

  private LogComparison(ReplicaSetImage set, Responses responses) {
    this.set = set;
    this.responses = responses;
    this.responded = set.leaderOrder().stream().filter(responses.logs()::containsKey).toList();
    this.witnesses =
        responded.stream()
            .filter(node -> set.state(node) == ReplicaState.RESTARTED || isLagging(node))
            .filter(
                node -> !set.offline().contains(node) && log(node).condition() == Condition.VALID)
            .toList();
  }

  /**
   * Compares the logs of one partition.
   *
   * @param set the partition's replica set, which has no leader
   */
  public static Outcome decide(ReplicaSetImage set, Responses responses) {
    return new LogComparison(set, responses).decide();
  }

  private Outcome decide() {
    if (responded.isEmpty() || !hasEnoughResponses()) {
      return Undecided.AWAITS_REPLICAS;
    }
    List<Integer> candidates = best(preferCovering(qualified()));
    int best = candidates.getFirst();
    boolean isComplete = witnesses.size() > 1 || isComplete(best);
    if (!isComplete && !set.awaitsUncleanElection()) {
      return Undecided.LACKS_RECORDS;
    }
    return new Elected(candidates, completeness(best));
  }

  /**
   * Returns the nodes whose logs lose against no other. If every log loses against one, which a
   * fork can cause, a total order decides, so that the order of the replicas does not.
   */
  private List<Integer> best(List<Integer> nodes) {
    List<Integer> unbeaten = unbeaten(nodes, this::compare);
    return unbeaten.isEmpty()
        ? unbeaten(
            nodes,
            Comparator.comparingLong(this::countContainedEligible)
                .thenComparing(this::compareDiverging))
        : unbeaten;
  }

  private static List<Integer> unbeaten(List<Integer> nodes, Comparator<Integer> order) {
    return nodes.stream()
        .filter(node -> nodes.stream().noneMatch(other -> order.compare(node, other) < 0))
        .toList();
  }

  private long countContainedEligible(int node) {
    return responded.stream()
        .filter(other -> isEligible(other) && log(node).contains(log(other).end()))
        .count();
  }

  /**
   * Keeps the nodes that cover every log, if there are any. A comparison of two logs alone would
   * ignore the high watermark of a third.
   */
  private List<Integer> preferCovering(List<Integer> nodes) {
    List<Integer> covering = nodes.stream().filter(this::coversAll).toList();
    return covering.isEmpty() ? nodes : covering;
  }

  private boolean coversAll(int node) {
    return responded.stream().allMatch(other -> covers(node, other));
  }

  private Completeness completeness(int winner) {
    if (witnesses.size() > 1) {
      // After a crash of all nodes, the metadata that names the witnesses may be an old copy too.
      return countSuperseded(winner, witnesses) > 1 && responded.containsAll(set.elr())
          ? Completeness.CONFIRMED
          : Completeness.UNCONFIRMED;
    }
    // Without a witness, all machines with the committed records have crashed, which only
    // durability=fsync promises to survive. Two committed histories are left to the operator.
    if (set.awaitsUncleanElection() || (witnesses.isEmpty() && coversAll(winner))) {
      return Completeness.LOSS_ACCEPTED;
    }
    return countSuperseded(winner, responded) == set.replicas().size()
        ? Completeness.CONFIRMED
        : Completeness.UNCONFIRMED;
  }

  /**
   * Returns how many of some logs a node's log contains, or contradicts with a committed record.
   * The end of any other log may be committed, because high watermarks lag.
   */
  private long countSuperseded(int node, List<Integer> others) {
    return others.stream()
        .filter(other ->
            log(node).contains(log(other).end())
                || responded.stream().anyMatch(any -> covers(node, any) && !covers(other, any)))
        .count();
  }

  private boolean isLagging(int node) {
    return set.state(node) == ReplicaState.LAGGING;
  }

  /**
   * Returns whether only absent replicas may have the last records of a leader that has stopped.
   */
  private boolean awaitsStoppedLeader() {
    return set.replicas().stream().anyMatch(this::isLagging)
        && !set.awaitsUncleanElection()
        && witnesses.stream().allMatch(this::isLagging)
        && set.eligibleReplicas().stream()
            .anyMatch(node ->
                !isLagging(node)
                    && !responded.contains(node)
                    && !responses.unusable().contains(node));
  }

  private boolean hasEnoughResponses() {
    if (awaitsStoppedLeader()) {
      return false;
    }
    if (witnesses.size() > 1) {
      return true;
    }
    List<Integer> silent =
        set.replicas().stream()
            .filter(node -> !responded.contains(node) && !responses.unusable().contains(node))
            .toList();
    if (set.awaitsUncleanElection()) {
      return responses.hasTimedOut() || silent.stream().noneMatch(responses.live()::contains);
    }
    boolean haveAllEligibleResponded =
        !set.eligibleReplicas().isEmpty() && responded.containsAll(set.eligibleReplicas());
    return (silent.isEmpty() || responses.hasTimedOut())
        && (!witnesses.isEmpty() || haveAllEligibleResponded);
  }

  /** Returns the nodes that may have all committed records. The list is not empty. */
  private List<Integer> qualified() {
    if (witnesses.isEmpty()) {
      List<Integer> usable =
          responded.stream().filter(node -> log(node).condition() != Condition.INCOMPLETE).toList();
      return usable.isEmpty()
          ? responded
          : usable.stream().filter(this::continuesShortenedLogs).toList();
    }
    return responded.stream()
        .filter(node -> log(node).condition() == Condition.VALID)
        .filter(node -> witnesses.contains(node) || !mayDifferFromDeletedRecords(node))
        .filter(node ->
            witnesses.stream().anyMatch(witness -> log(node).contains(log(witness).end()))
                || (witnesses.size() == 1 && !covers(witnesses.getFirst(), node)))
        .toList();
  }

  /**
   * Returns whether a witness has deleted all its records, at offsets where a node has uncommitted
   * ones. No leader epoch remains that could show whether they are the same.
   */
  private boolean mayDifferFromDeletedRecords(int node) {
    return witnesses.stream()
        .map(this::log)
        .anyMatch(
            it -> it.epochs().isEmpty() && it.logEndOffset() > log(node).committed().offset());
  }

  /**
   * Returns whether a node may have the committed records, judging by the eligible replicas that
   * have lost only the end of their logs. Committed records never diverge from what those have
   * left.
   */
  private boolean continuesShortenedLogs(int node) {
    List<Integer> shortened =
        responded.stream()
            .filter(other -> isEligible(other) && set.offline().contains(other))
            .filter(
                other -> log(other).condition() == Condition.VALID && hasCommitted(other, other))
            .toList();
    return shortened.isEmpty()
        || isEligible(node)
        || shortened.stream()
            .anyMatch(prefix -> log(node).contains(log(prefix).end()) || !covers(prefix, node));
  }

  /** Returns a positive number if the first log is better, and 0 if both are equally good. */
  private int compare(int one, int other) {
    LogSummary first = log(one);
    LogSummary second = log(other);
    if (covers(one, other) != covers(other, one)) {
      return covers(one, other) ? 1 : -1;
    }
    if (!covers(one, other) && isEligible(one) != isEligible(other)) {
      return isEligible(one) ? 1 : -1;
    }
    int byLength = Boolean.compare(first.contains(second.end()), second.contains(first.end()));
    if (byLength != 0) {
      return byLength;
    }
    if (!first.contains(second.end())) {
      return compareDiverging(one, other);
    }
    int byCondition = second.condition().compareTo(first.condition());
    return byCondition != 0
        ? byCondition
        : Long.compare(first.logStartOffset(), second.logStartOffset());
  }

  private int compareDiverging(int one, int other) {
    return Comparator.<Integer>comparingLong(node -> countSuperseded(node, witnesses))
        .thenComparingInt(node -> log(node).lastAgreedEpoch())
        .thenComparingLong(node -> log(node).logEndOffset())
        .compare(one, other);
  }

  /** Returns whether electing a node gives up no record that is known to be committed. */
  private boolean isComplete(int node) {
    return log(node).condition() != Condition.INCOMPLETE
        && !set.eligibleReplicas().stream().allMatch(this::hasLostLog)
        && responded.stream()
            .allMatch(other -> hasCommitted(node, other) || hasForked(node, other));
  }

  /** Returns whether a node has no log, and thus does not know which records were committed. */
  private boolean hasLostLog(int node) {
    return LogSummary.ofLostLog().equals(responses.logs().get(node));
  }

  /** Returns whether each of two logs has committed records where the other has different ones. */
  private boolean hasForked(int one, int other) {
    return !covers(one, other) && !covers(other, one);
  }

  /** Returns whether a node has the committed records that another one has. */
  private boolean covers(int node, int other) {
    return hasCommitted(node, other) || !hasCommitted(other, other);
  }

  /** Returns whether a node has the records that another one knows to be committed. */
  private boolean hasCommitted(int node, int other) {
    Position committed = log(other).committed();
    boolean isGivenUp = committed.epoch() < set.lossAcceptedEpoch() && !set.awaitsUncleanElection();
    return isGivenUp || log(node).contains(committed);
  }

  private boolean isEligible(int node) {
    return set.eligibleReplicas().contains(node);
  }

  private LogSummary log(int node) {
    return requireNonNull(responses.logs().get(node));
  }
}
