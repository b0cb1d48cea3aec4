package io.milena.metadata.raft.core;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A server's in-memory log. It consists of a snapshot, all entries after the snapshot, and some
 * entries before it that are retained for slow followers.
 *
 * <p>Invariant: {@code base.index <= snapshot.index <= applied <= commit <= last}.
 */
final class RaftLog {

  /** An entry can have megabytes, so their number alone does not bound the heap. */
  private static final long RETAINED_BYTES_MAX = 8 * 1024 * 1024;

  private Snapshot snapshot;

  /** The position just before the first entry in memory. */
  private LogPosition base;

  private final ArrayList<Entry> entries;

  /**
   * The memberships by the index at which each took effect. The first is the snapshot's membership
   * or an older one.
   */
  private final TreeMap<Long, Membership> memberships = new TreeMap<>();

  private long commitIndex;
  private long appliedIndex;

  /**
   * The last index that an earlier incarnation knew to be committed. It protects entries, but they
   * are applied only when a leader confirms them.
   */
  private final long earlierCommitIndex;

  RaftLog(DurableState durable) {
    snapshot = durable.snapshot();
    base = snapshot.position();
    entries = new ArrayList<>(durable.entries());
    memberships.put(base.index(), snapshot.membership());
    entries.forEach(this::noteMembership);
    commitIndex = base.index();
    appliedIndex = base.index();
    LogPosition committed = durable.marker().committed();
    earlierCommitIndex = matches(committed) ? committed.index() : 0;
  }

  Snapshot snapshot() {
    return snapshot;
  }

  long commitIndex() {
    return commitIndex;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  /** Returns the last entry of this log that any incarnation has known to be committed. */
  LogPosition knownCommitted() {
    return positionAt(Math.max(commitIndex, Math.min(earlierCommitIndex, lastIndex())));
  }

  /** Returns whether a log that contains the position certainly lacks a committed entry. */
  boolean contradicts(LogPosition position) {
    LogPosition committed = knownCommitted();
    return position.index() > committed.index()
        ? position.epoch() < committed.epoch()
        : covers(position.index()) && !matches(position);
  }

  /** Returns whether this log certainly does not contain the position. */
  boolean lacks(LogPosition position) {
    return position.index() >= base.index() && !matches(position);
  }

  /** See {@link io.milena.metadata.raft.MemberReport#electorate}. */
  Membership electorate() {
    var voters = new TreeSet<>(membership().voters());
    var previous = memberships.lowerEntry(membershipIndex());
    if (previous != null && membershipIndex() > knownCommitted().index()) {
      voters.addAll(previous.getValue().voters());
    }
    var learners = new TreeSet<Integer>();
    if (membership().voters().size() <= 2) {
      learners.addAll(membership().learners());
      learners.removeAll(voters);
    }
    return new Membership(voters, learners);
  }

  LogPosition last() {
    return entries.isEmpty() ? base : positionOf(entries.getLast());
  }

  long lastIndex() {
    return base.index() + entries.size();
  }

  long baseIndex() {
    return base.index();
  }

  Membership membership() {
    return memberships.lastEntry().getValue();
  }

  /**
   * Returns whether a node is a voter in the latest membership, or in an earlier one that may still
   * be the latest committed membership.
   */
  boolean mayBeVoter(int nodeId) {
    return memberships.tailMap(memberships.floorKey(commitIndex), true).values().stream()
        .anyMatch(membership -> membership.voters().contains(nodeId));
  }

  /**
   * Returns the highest index that is certainly committed. It can exceed the commit index after a
   * restart, because a membership change proves that the previous one was committed.
   */
  long impliedCommitIndex() {
    Long previousChange = memberships.lowerKey(membershipIndex());
    return previousChange == null ? commitIndex : Math.max(commitIndex, previousChange);
  }

  /** Returns the index at which the current membership took effect. */
  long membershipIndex() {
    return memberships.lastKey();
  }

  /**
   * Returns whether the index is between the base and the end of the log, so that its epoch is
   * known.
   */
  boolean covers(long index) {
    return index >= base.index() && index <= lastIndex();
  }

  /** Returns the epoch at an index that the log {@linkplain #covers covers}. */
  int epochAt(long index) {
    return index == base.index() ? base.epoch() : entry(index).epoch();
  }

  LogPosition positionAt(long index) {
    return new LogPosition(index, epochAt(index));
  }

  boolean matches(LogPosition position) {
    return covers(position.index()) && epochAt(position.index()) == position.epoch();
  }

  /**
   * Returns the last position at or before {@code bound} at which this log could match a log that
   * contains {@code bound}. This skips all entries of a conflicting epoch in one step (Raft, end of
   * section 5.3).
   */
  LogPosition lastPossibleMatch(LogPosition bound) {
    long index = Math.min(bound.index(), lastIndex());
    while (index > base.index() && epochAt(index) > bound.epoch()) {
      index--;
    }
    return index < base.index() ? new LogPosition(index, 0) : positionAt(index);
  }

  /**
   * Returns up to {@code maxBytes} of entries starting at {@code from}, but at least one entry if
   * there is any.
   */
  List<Entry> slice(long from, int maxBytes) {
    int start = offset(from);
    int end = start;
    long bytes = 0;
    while (end < entries.size()) {
      bytes += entries.get(end).payload().sizeBytes();
      if (bytes > maxBytes && end > start) {
        break;
      }
      end++;
    }
    return List.copyOf(entries.subList(start, end));
  }

  Entry entry(long index) {
    return entries.get(offset(index));
  }

  void append(Entry entry) {
    if (entry.index() != lastIndex() + 1 || entry.epoch() < last().epoch()) {
      throw new IllegalStateException(entry + " cannot follow " + last());
    }
    entries.add(entry);
    noteMembership(entry);
  }

  /** Removes the entries at and after the index. Committed entries must never be removed. */
  void truncateFrom(long index) {
    if (index <= commitIndex) {
      throw new IllegalStateException(
          "Entry " + index + " is committed (" + commitIndex + ") and cannot be replaced");
    }
    entries.subList(offset(index), entries.size()).clear();
    memberships.tailMap(index, true).clear();
  }

  /** Advances the commit index. A lower index is ignored. */
  void commitTo(long index) {
    if (index > lastIndex()) {
      throw new IllegalStateException("Cannot commit " + index + ": the log ends at " + last());
    }
    commitIndex = Math.max(commitIndex, index);
  }

  /** Returns the committed entries that were not returned before, and marks them as applied. */
  List<Entry> takeCommitted() {
    if (appliedIndex == commitIndex) {
      return List.of();
    }
    var taken = List.copyOf(entries.subList(offset(appliedIndex + 1), offset(commitIndex + 1)));
    appliedIndex = commitIndex;
    return taken;
  }

  /** Replaces the whole log with a snapshot from another server. */
  void install(Snapshot newSnapshot) {
    snapshot = newSnapshot;
    base = newSnapshot.position();
    entries.clear();
    memberships.clear();
    memberships.put(base.index(), newSnapshot.membership());
    commitIndex = base.index();
    appliedIndex = base.index();
  }

  /**
   * Records this server's own snapshot and discards the entries that it covers, except for the last
   * {@code retainedEntries}, as far as they fit in {@link #RETAINED_BYTES_MAX}.
   */
  Snapshot compact(long index, byte[] data, int retainedEntries) {
    snapshot = new Snapshot(positionAt(index), memberships.floorEntry(index).getValue(), data);
    long newBase = index;
    long retainedBytes = 0;
    while (newBase > Math.max(base.index(), index - retainedEntries)) {
      retainedBytes += entry(newBase).payload().sizeBytes();
      if (retainedBytes > RETAINED_BYTES_MAX) {
        break;
      }
      newBase--;
    }
    if (newBase > base.index()) {
      var position = positionAt(newBase);
      Map.Entry<Long, Membership> inForce = memberships.floorEntry(newBase);
      entries.subList(0, offset(newBase + 1)).clear();
      base = position;
      memberships.headMap(inForce.getKey(), false).clear();
    }
    return snapshot;
  }

  void checkInvariants() {
    check(base.index() <= snapshot.position().index(), "base is after the snapshot");
    check(snapshot.position().index() <= appliedIndex, "snapshot index exceeds the applied index");
    check(appliedIndex <= commitIndex, "applied index exceeds the commit index");
    check(commitIndex <= lastIndex(), "commit index exceeds the last index");
    LogPosition previous = base;
    for (Entry entry : entries) {
      check(entry.index() == previous.index() + 1, "gap");
      check(entry.epoch() >= previous.epoch(), "epochs decrease");
      previous = positionOf(entry);
    }
  }

  private void check(boolean condition, String description) {
    if (!condition) {
      throw new IllegalStateException(
          "Log from " + base + " to " + last() + ", commit " + commitIndex + ": " + description);
    }
  }

  private void noteMembership(Entry entry) {
    if (entry.payload() instanceof EntryPayload.MembershipChanged(Membership membership)) {
      memberships.put(entry.index(), membership);
    }
  }

  private int offset(long index) {
    return Math.toIntExact(index - base.index() - 1);
  }

  private static LogPosition positionOf(Entry entry) {
    return new LogPosition(entry.index(), entry.epoch());
  }
}
