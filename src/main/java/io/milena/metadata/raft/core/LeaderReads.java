package io.milena.metadata.raft.core;

import io.milena.metadata.raft.Membership;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The read requests pending on a leader, which are confirmed by rounds of heartbeats (thesis,
 * section 6.4). If a majority responds to a heartbeat that was sent after a request arrived, no
 * newer leader can have committed anything before that request. Requests that arrive during a round
 * wait for the next one.
 */
final class LeaderReads {
  /**
   * A pending read request.
   *
   * @param from the requesting node, either the leader itself or a follower
   * @param index the index that must be committed before the request completes
   * @param round the heartbeat round that must be confirmed
   */
  record Pending(int from, long readId, long index, long round) {}

  private final ArrayDeque<Pending> pending = new ArrayDeque<>();
  private final Set<Integer> responded = new HashSet<>();
  private long round;
  private long confirmedRound;

  int size() {
    return pending.size();
  }

  long round() {
    return round;
  }

  /**
   * Adds a request.
   *
   * @return whether the caller must send heartbeats to start a round
   */
  boolean add(int from, long readId, long index) {
    boolean isIdle = round == confirmedRound;
    pending.addLast(new Pending(from, readId, index, round + 1));
    if (isIdle) {
      startRound();
    }
    return isIdle;
  }

  /** Records that a server has responded to a heartbeat of the given round. */
  void responded(int nodeId, long acknowledgedRound) {
    if (acknowledgedRound == round && round > confirmedRound) {
      responded.add(nodeId);
    }
  }

  /**
   * Confirms the current round if a majority has responded.
   *
   * @return whether the caller must send heartbeats to start another round
   */
  boolean confirm(Membership membership, int self) {
    if (round == confirmedRound) {
      return false;
    }
    responded.add(self);
    if (!membership.isQuorum(responded)) {
      return false;
    }
    confirmedRound = round;
    boolean isMore = !pending.isEmpty() && pending.peekLast().round() > round;
    if (isMore) {
      startRound();
    }
    return isMore;
  }

  /** Removes and returns the requests whose round is confirmed and whose index is committed. */
  List<Pending> takeReady(long commitIndex) {
    var ready = new ArrayList<Pending>();
    while (!pending.isEmpty()
        && pending.peekFirst().round() <= confirmedRound
        && pending.peekFirst().index() <= commitIndex) {
      ready.add(pending.removeFirst());
    }
    return ready;
  }

  /** Removes and returns all requests so that the caller can reject them. */
  List<Pending> takeAll() {
    var all = List.copyOf(pending);
    pending.clear();
    return all;
  }

  private void startRound() {
    round++;
    responded.clear();
  }
}
