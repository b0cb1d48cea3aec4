package io.milena.metadata.raft.core;

import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Marker;
import io.milena.metadata.raft.MemberReport;
import io.milena.metadata.raft.Membership;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The reports that a restarted server has collected from the others, and what follows from them.
 * This is the recovery protocol of Liskov and Cowling, <em>Viewstamped Replication Revisited</em>,
 * section 4.3, extended to a changing membership and to a quorum that has no leader.
 */
final class Poll {
  final long id;
  private final int self;

  /** The latest report of each server, including this one. */
  private final TreeMap<Integer, MemberReport> reports = new TreeMap<>();

  /** The servers that have contacted this one, which its own log may not know. */
  private final Set<Integer> contacts = new TreeSet<>();

  /**
   * The runs that were known when the poll began. A later value would make a delayed response look
   * like that of an old copy.
   */
  private final Map<Integer, Long> seenRuns;

  Poll(long id, int self, MemberReport own, Map<Integer, Long> seenRuns) {
    this.id = id;
    this.self = self;
    this.seenRuns = new TreeMap<>(seenRuns);
    reports.put(self, own);
  }

  void add(int from, MemberReport report) {
    reports.put(from, report);
  }

  /** Accepts every report from now on, because this server is the one that has lost state. */
  void trustAll() {
    seenRuns.clear();
  }

  void addContact(int nodeId) {
    contacts.add(nodeId);
  }

  boolean hasResponded(int nodeId) {
    return reports.containsKey(nodeId);
  }

  boolean hasResponses() {
    return reports.size() > 1;
  }

  /** Returns whether a majority has responded that lacks no entry that is known to be committed. */
  boolean hasMajorityInSync() {
    LogPosition committed = highestCommitted();
    Predicate<MemberReport> isInSync =
        report -> !report.isRecovering() && report.last().compareTo(committed) >= 0;
    Set<Integer> inSync = new TreeSet<>(others(isInSync));
    inSync.add(self);
    return isInSync.test(reports.get(self)) && electorate().isQuorum(inSync);
  }

  /** Returns the servers to send the poll to. */
  Set<Integer> recipients() {
    Set<Integer> recipients = electorate().members();
    recipients.addAll(contacts);
    recipients.remove(self);
    return recipients;
  }

  /**
   * Returns whether the reports cover everything that this server may have voted for or
   * acknowledged.
   */
  boolean isComplete() {
    return coversVoters() && coversLearners();
  }

  /**
   * Returns whether all other voters have responded, or the current leader and a majority without
   * this server.
   */
  private boolean coversVoters() {
    Membership electorate = electorate();
    Set<Integer> others = new TreeSet<>(electorate.voters());
    others.remove(self);
    return (!others.isEmpty() && reports.keySet().containsAll(others))
        || (hasLeader() && electorate.isQuorum(others(report -> !report.isRecovering())));
  }

  /** Returns whether no server that may have become a voter unnoticed is still to respond. */
  private boolean coversLearners() {
    Membership electorate = electorate();
    return hasLeader()
        || !electorate.voters().contains(self)
        || reports.keySet().containsAll(electorate.learners());
  }

  /** Returns whether the most up-to-date log has this server as its only voter. */
  boolean hasNoOtherVoter() {
    return electorate().isSoleVoter(self);
  }

  LogPosition highestCommitted() {
    return reports.values().stream()
        .map(MemberReport::committed)
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  /** Returns whether the leader of the highest reported epoch has responded. */
  boolean hasLeader() {
    int epoch = highestEpoch();
    return !others(report -> report.isLeader() && report.epoch() == epoch).isEmpty();
  }

  int highestEpoch() {
    return reports.values().stream().mapToInt(MemberReport::epoch).max().orElseThrow();
  }

  /** Returns the end of the most up-to-date log among the other servers that can be elected. */
  LogPosition bestPosition() {
    return others(MemberReport::mayCampaign).stream()
        .map(reports::get)
        .map(MemberReport::last)
        .max(Comparator.naturalOrder())
        .orElse(LogPosition.START);
  }

  /** Returns the number of servers with a lower ID that are as eligible as this one. */
  int rank(LogPosition ownLast) {
    return Math.toIntExact(
        others(report -> report.mayCampaign() && report.last().equals(ownLast)).stream()
            .filter(nodeId -> nodeId < self)
            .count());
  }

  /** Returns the electorate according to the most up-to-date log. */
  private Membership electorate() {
    return reports.entrySet().stream()
        .filter(each -> !isOldCopy(each.getKey(), each.getValue()))
        .map(Map.Entry::getValue)
        .filter(report -> !report.electorate().voters().isEmpty())
        .max(Comparator.comparing(MemberReport::last).thenComparing(MemberReport::committed))
        .map(MemberReport::electorate)
        .orElse(Membership.EMPTY);
  }

  /** The log of an old copy proves nothing, because it may have a history of its own. */
  private boolean isOldCopy(int nodeId, MemberReport report) {
    return Marker.isOldCopy(report.run(), seenRuns.getOrDefault(nodeId, 0L));
  }

  private Collection<Integer> others(Predicate<MemberReport> condition) {
    return reports.entrySet().stream()
        .filter(each -> each.getKey() != self && !isOldCopy(each.getKey(), each.getValue()))
        .filter(each -> condition.test(each.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
