package io.milena.metadata.placement;

import static io.milena.metadata.image.Completeness.CONFIRMED;
import static io.milena.metadata.image.Completeness.LOSS_ACCEPTED;
import static io.milena.metadata.image.Completeness.UNCONFIRMED;
import static io.milena.metadata.placement.LogComparison.Undecided.AWAITS_REPLICAS;
import static io.milena.metadata.placement.LogComparison.Undecided.LACKS_RECORDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.metadata.placement.LogComparison.Elected;
import io.milena.metadata.placement.LogSummary.Condition;
import io.milena.metadata.placement.LogSummary.Position;
import io.milena.storage.segment.LeaderEpochHistory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class LogComparisonTest {

  private static final ReplicaSetImage LEADERLESS =
      TestReplicaSets.of(0, List.of(1, 2, 3), -1, 9, List.of()).build();

  /** Nodes 1 and 3 had all committed records, and both have restarted. */
  private static final ReplicaSetImage RESTARTED =
      LEADERLESS.next().state(1, ReplicaState.RESTARTED).state(3, ReplicaState.RESTARTED).build();

  /** Node 1 alone had all committed records. Node 3 has not restarted, and is down. */
  private static final ReplicaSetImage ONE_DOWN =
      LEADERLESS.next().state(1, ReplicaState.RESTARTED).state(3, ReplicaState.ELIGIBLE).build();

  /** The logs that the leaders of five epochs have written, with all their prefixes. */
  private static final List<String> HISTORIES =
      List.of("1", "11", "111", "12", "122", "113", "124", "15", "155");

  /**
   * Returns a log with one record per digit, which is its leader epoch. Those before "|" are
   * committed.
   */
  private static LogSummary log(String records) {
    String epochs = records.replace("|", "");
    List<LeaderEpochHistory.Entry> entries = new ArrayList<>();
    for (int offset = 0; offset < epochs.length(); offset++) {
      if (offset == 0 || epochs.charAt(offset) != epochs.charAt(offset - 1)) {
        entries.add(new LeaderEpochHistory.Entry(epochs.charAt(offset) - '0', offset));
      }
    }
    int committed = records.indexOf('|');
    return new LogSummary(
        0,
        epochs.length(),
        entries,
        committed <= 0
            ? Position.NONE
            : new Position(committed, epochs.charAt(committed - 1) - '0'),
        Condition.VALID);
  }

  private static LogSummary with(LogSummary log, Position committed, Condition condition) {
    return new LogSummary(
        log.logStartOffset(), log.logEndOffset(), log.epochs(), committed, condition);
  }

  private static LogComparison.Outcome decide(
      ReplicaSetImage set, Map<Integer, LogSummary> logs, boolean hasTimedOut) {
    return LogComparison.decide(
        set, new LogComparison.Responses(logs, Set.of(), logs.keySet(), hasTimedOut));
  }

  private static Elected clean(Integer... candidates) {
    return new Elected(List.of(candidates), CONFIRMED);
  }

  private static Elected unconfirmed(Integer... candidates) {
    return new Elected(List.of(candidates), UNCONFIRMED);
  }

  @Test
  void twoWitnessesDecideAtOnce() {
    assertThat(decide(RESTARTED, Map.of(1, log("11|"), 3, log("11|22")), false))
        .isEqualTo(clean(3));
    assertThat(decide(RESTARTED, Map.of(1, log("11|"), 3, log("1|1")), false))
        .isEqualTo(clean(1, 3));
  }

  @Test
  void noReplicaLeadsIfAllEligibleOnesHaveLostTheirLogs() {
    LogSummary lost = LogSummary.ofLostLog();
    assertThat(decide(RESTARTED, Map.of(1, lost, 2, log("1|"), 3, lost), true))
        .isEqualTo(LogComparison.Undecided.LACKS_RECORDS);
    assertThat(decide(RESTARTED, Map.of(1, lost, 2, log("1|"), 3, log("11|")), false))
        .isEqualTo(clean(3));
  }

  @Test
  void oneWitnessWaitsForAbsentReplicaUntilTheTimeout() {
    var logs = Map.of(1, log("111|"), 2, log("1|"));
    assertThat(decide(ONE_DOWN, logs, false)).isEqualTo(AWAITS_REPLICAS);
    assertThat(decide(ONE_DOWN, logs, true)).isEqualTo(unconfirmed(1));
  }

  @Test
  void replicaThatKnowsOfItsLossIsNoWitnessEvenAfterTheTimeout() {
    ReplicaSetImage set = ONE_DOWN.next().state(1, ReplicaState.RESET).build();
    assertThat(decide(set, Map.of(1, log("111|"), 2, log("1|")), true)).isEqualTo(AWAITS_REPLICAS);
  }

  @Test
  void replicaThatExtendsAWitnessWinsWithoutBeingEligible() {
    assertThat(decide(ONE_DOWN, Map.of(1, log("11|"), 2, log("1|12")), true))
        .isEqualTo(unconfirmed(2));
  }

  /** Node 3 was the last in-sync replica, and may have committed all records of node 1. */
  @Test
  void laterEpochDoesNotWinIfItDivergesFromWhatAnEligibleReplicaHasLeft() {

    ReplicaSetImage set =
        LEADERLESS
            .next()
            .replica(3, it -> it.withState(ReplicaState.RESET).withOffline(true))
            .build();

    assertThat(decide(set, Map.of(1, log("1|111"), 2, log("1|2"), 3, log("1|1")), false))
        .isEqualTo(new Elected(List.of(1), LOSS_ACCEPTED));
    assertThat(decide(set, Map.of(1, log("1|111"), 2, log("12|"), 3, log("1|1")), false))
        .as("a committed record shows that node 3 has an old copy")
        .isEqualTo(new Elected(List.of(2), LOSS_ACCEPTED));
  }

  @Test
  void uncommittedRecordsOfALaterEpochDoNotWin() {
    var logs = Map.of(1, log("1|22"), 2, log("1|3"), 3, log("1|22"));
    assertThat(decide(RESTARTED, logs, false)).isEqualTo(clean(1, 3));
    assertThat(decide(RESTARTED, Map.of(1, log("1|3"), 3, log("122|")), false)).isEqualTo(clean(3));
  }

  /** Node 3 may be an old copy of a leader that has committed all records of node 1. */
  @Test
  void logThatContainsBothWitnessesWinsAgainstALaterEpoch() {
    assertThat(decide(RESTARTED, Map.of(1, log("1|11"), 2, log("1|2"), 3, log("1|")), false))
        .isEqualTo(clean(1));
  }

  @Test
  void electionIsUnconfirmedIfEitherOfTwoDivergingLogsMayBeCommitted() {
    ReplicaSetImage oneWitness = LEADERLESS.next().state(1, ReplicaState.RESTARTED).build();
    assertThat(decide(oneWitness, Map.of(1, log("1|"), 2, log("1|2"), 3, log("1|11")), false))
        .isEqualTo(unconfirmed(2));
    assertThat(decide(oneWitness, Map.of(1, log("1|2"), 2, log("1|2"), 3, log("1|11")), false))
        .isEqualTo(unconfirmed(1, 2));
    assertThat(decide(RESTARTED, Map.of(1, log("1|2"), 3, log("1|11")), false))
        .isEqualTo(unconfirmed(1));
    assertThat(decide(oneWitness, Map.of(1, log("12|"), 2, log("1|"), 3, log("1|11")), false))
        .as("a committed record shows that the end of node 3's log was never committed")
        .isEqualTo(clean(1));
  }

  @Test
  void highWatermarkOfAThirdReplicaDecidesBetweenDivergingLogs() {
    assertThat(decide(RESTARTED, Map.of(1, log("1|11"), 2, log("11|"), 3, log("1|2")), false))
        .isEqualTo(clean(1));
    ReplicaSetImage crashed =
        RESTARTED.next().state(1, ReplicaState.RESET).state(3, ReplicaState.RESET).build();
    assertThat(decide(crashed, Map.of(1, log("11|"), 2, log("1|11"), 3, log("1|2")), false))
        .isEqualTo(new Elected(List.of(2), LOSS_ACCEPTED));
  }

  /**
   * Checks all combinations of short logs and high watermarks. Node 1 is a witness that may be an
   * old copy, so its log is arbitrary. The other witnesses have all committed records.
   */
  @Test
  void oneOldCopyNeverCausesAnUnnoticedLoss() {
    for (String committed : HISTORIES) {
      combinations(possibleLogs(committed)).forEach(logs -> checkElections(committed, logs));
    }
  }

  /** The other replicas have any log and any state, or are absent. */
  @Test
  @Tag("slow")
  void winnerHasAllCommittedRecordsIfEveryWitnessIsUndamaged() {
    int elections = 0;
    for (String committed : HISTORIES) {
      Predicate<LogSummary> isComplete =
          log -> countCommitted(log, committed) == committed.length();
      Set<Map<Integer, LogSummary>> responses = new HashSet<>();
      for (var logs : combinations(possibleLogs(committed))) {
        responses.addAll(
            List.of(
                logs,
                Map.of(1, logs.get(1)),
                Map.of(1, logs.get(1), 2, logs.get(2)),
                Map.of(1, logs.get(1), 3, logs.get(3))));
      }
      for (var kinds : combinationsOfKinds()) {
        ReplicaSetImage set = setOf(List.of(1, 2, 3), kinds).build();
        for (var logs : responses) {
          if (kinds.get(1) == Kind.WITNESS
              && logs.keySet().stream()
                  .allMatch(
                      node -> kinds.get(node) != Kind.WITNESS || isComplete.test(logs.get(node)))) {
            var elected = (Elected) decide(set, logs, true);
            elections++;
            if (elected.completeness() == LOSS_ACCEPTED
                || !elected.candidates().stream().map(logs::get).allMatch(isComplete)) {
              fail("%s with committed records %s, %s and %s", elected, committed, kinds, logs);
            }
          }
        }
      }
    }
    assertThat(elections).isGreaterThan(10_000);
  }

  /** The logs may have forked. */
  @Test
  @Tag("extended")
  @Timeout(1200)
  void outcomeDoesNotDependOnTheOrderOfTheReplicas() {
    var histories =
        combinations(
            HISTORIES.stream()
                .flatMap(committed -> possibleLogs(committed).stream())
                .distinct()
                .toList());
    for (var kinds : combinationsOfKinds()) {
      List<ReplicaSetImage> orders =
          combinations(List.of(1, 2, 3)).stream()
              .map(order -> List.copyOf(order.values()))
              .filter(order -> Set.copyOf(order).size() == 3)
              .map(order -> setOf(order, kinds).build())
              .toList();
      for (var logs : histories) {
        var outcomes =
            orders.stream().map(set -> sorted(decide(set, logs, true))).distinct().toList();
        if (outcomes.size() > 1) {
          fail("%s with %s and %s", outcomes, kinds, logs);
        }
      }
    }
  }

  private static LogComparison.Outcome sorted(LogComparison.Outcome outcome) {
    return outcome instanceof Elected(var candidates, var completeness)
        ? new Elected(candidates.stream().sorted().toList(), completeness)
        : outcome;
  }

  /** The kinds of replicas that a comparison distinguishes. */
  private enum Kind {
    WITNESS,
    CRASHED,
    SHORTENED,
    BEHIND
  }

  /** Omits the combinations that differ only in the numbering of the nodes. */
  private static List<Map<Integer, Kind>> combinationsOfKinds() {
    return combinations(List.of(Kind.values())).stream()
        .filter(it -> it.get(1).compareTo(it.get(2)) <= 0 && it.get(2).compareTo(it.get(3)) <= 0)
        .toList();
  }

  private static ReplicaSetImage.Builder setOf(List<Integer> order, Map<Integer, Kind> kinds) {
    ReplicaSetImage.Builder set = ReplicaSetImage.builder(0, order).leaderEpoch(9);
    kinds.forEach((node, kind) ->
        set.replica(
            node,
            replica ->
                switch (kind) {
                  case WITNESS -> replica.withState(ReplicaState.RESTARTED);
                  case CRASHED -> replica.withState(ReplicaState.RESET);
                  case SHORTENED -> replica.withState(ReplicaState.RESET).withOffline(true);
                  case BEHIND -> replica;
                }));
    return set;
  }

  /** Returns every assignment of values to the nodes 1 to 3. */
  private static <T> List<Map<Integer, T>> combinations(List<T> values) {
    List<Map<Integer, T>> all = new ArrayList<>();
    for (T first : values) {
      for (T second : values) {
        for (T third : values) {
          all.add(Map.of(1, first, 2, second, 3, third));
        }
      }
    }
    return all;
  }

  /** Returns every log with every high watermark that it can have. */
  private static List<LogSummary> possibleLogs(String committed) {
    List<LogSummary> logs = new ArrayList<>();
    for (String records : HISTORIES) {
      for (int known = 1; known <= countCommitted(log(records), committed); known++) {
        logs.add(log(records.substring(0, known) + "|" + records.substring(known)));
      }
    }
    return logs;
  }

  private static void checkElections(String committed, Map<Integer, LogSummary> logs) {
    IntUnaryOperator count = node -> countCommitted(logs.get(node), committed);
    for (var witnesses : List.of(List.of(1), List.of(1, 2), List.of(1, 3), List.of(1, 2, 3))) {
      if (witnesses.stream()
          .skip(1)
          .anyMatch(node -> count.applyAsInt(node) < committed.length())) {
        continue;
      }
      var elected =
          (Elected)
              decide(
                  LEADERLESS
                      .next()
                      .states(it ->
                          witnesses.contains(it.nodeId()) ? ReplicaState.RESTARTED : it.state())
                      .build(),
                  logs,
                  false);
      for (int node : elected.candidates()) {
        assertThat(logs.values())
            .as("winner %d, witnesses %s, %s", node, witnesses, logs)
            .allMatch(other -> logs.get(node).contains(other.committed()));
      }
      boolean isUnambiguous =
          witnesses.stream().skip(1).anyMatch(node -> logs.get(node).contains(logs.get(1).end()));
      if (isUnambiguous || elected.completeness() == CONFIRMED) {
        int surviving = Math.max(count.applyAsInt(2), count.applyAsInt(3));
        assertThat(elected.candidates())
            .as("committed %s, witnesses %s, %s", committed, witnesses, logs)
            .allMatch(node -> count.applyAsInt(node) >= surviving);
      }
    }
  }

  private static int countCommitted(LogSummary log, String committed) {
    int count = 0;
    while (count < committed.length()
        && log.contains(new Position(count + 1L, committed.charAt(count) - '0'))) {
      count++;
    }
    return count;
  }

  @Test
  void faultyReplicaCannotBlockTwoWitnesses() {
    var logs = Map.of(1, log("11|"), 2, log("1555|"), 3, log("11|"));
    assertThat(decide(RESTARTED, logs, false)).isEqualTo(clean(1, 3));
  }

  @Test
  void longestLogLeadsAfterAllMachinesHaveCrashed() {
    ReplicaSetImage set =
        RESTARTED.next().state(1, ReplicaState.RESET).state(3, ReplicaState.RESET).build();
    assertThat(decide(set, Map.of(1, log("1|"), 2, log("1|11"), 3, log("11|")), false))
        .isEqualTo(new Elected(List.of(2), LOSS_ACCEPTED));
  }

  @Test
  void knownLossNeedsAnUncleanElectionWhichChoosesTheBestLog() {
    ReplicaSetImage set = LEADERLESS.next().state(1, ReplicaState.RESET).build();
    var logs =
        Map.of(
            1, with(log("1"), new Position(5, 1), Condition.VALID), 2, log("11|"), 3, log("111|"));
    assertThat(decide(set, logs, true)).isEqualTo(LACKS_RECORDS);
    assertThat(decide(set.next().lossAcceptedEpoch(10).build(), logs, false))
        .isEqualTo(new Elected(List.of(3), LOSS_ACCEPTED));
  }

  @Test
  void logWithoutItsStartLosesAgainstAShorterOneWithAllCommittedRecords() {
    ReplicaSetImage set = LEADERLESS.next().state(1, ReplicaState.RESET).build();
    var logs =
        Map.of(
            1,
            with(log("1111"), new Position(3, 1), Condition.INCOMPLETE),
            2,
            log("11|"),
            3,
            log("1|11"));
    assertThat(decide(set, logs, false)).isEqualTo(new Elected(List.of(3), LOSS_ACCEPTED));
  }

  @Test
  void forkKeepsTheEligibleHistoryWithoutAcceptingALoss() {
    ReplicaSetImage set =
        LEADERLESS.next().state(1, ReplicaState.RESET).state(2, ReplicaState.RESET).build();
    assertThat(decide(set, Map.of(1, log("13|"), 2, log("13|"), 3, log("111|")), false))
        .isEqualTo(clean(1, 2));
  }

  @Test
  void uncommittedRecordsDoNotReplaceThoseThatAWitnessHasDeleted() {
    var deleted =
        new LogSummary(1, 1, List.of(), new Position(1, LogSummary.UNKNOWN_EPOCH), Condition.VALID);
    assertThat(decide(RESTARTED, Map.of(1, deleted, 2, log("|111"), 3, deleted), false))
        .isEqualTo(clean(1, 3));
    assertThat(decide(ONE_DOWN, Map.of(1, deleted, 2, log("|111")), true))
        .isEqualTo(unconfirmed(1));
    assertThat(decide(ONE_DOWN, Map.of(1, deleted, 2, log("1|11")), true))
        .isEqualTo(unconfirmed(2));
  }

  @Test
  void twoWitnessesDoNotRuleOutTheRecordsOfAnAbsentEligibleReplica() {
    ReplicaSetImage set = RESTARTED.next().state(2, ReplicaState.ELIGIBLE).build();
    assertThat(decide(set, Map.of(1, log("11|"), 3, log("11|")), false))
        .isEqualTo(unconfirmed(1, 3));
  }
}
