package io.milena.metadata.raft.core;

import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Snapshot;
import java.util.ArrayDeque;

/**
 * The leader's view of a peer's log, and the flow control for sending to that peer.
 *
 * <p>Invariant: {@code match < next}.
 */
final class Progress {
  /** The way in which entries are sent to the peer. */
  enum State {
    /** One request is sent at a time, until the last index at which the logs match is found. */
    PROBE,
    /** Requests are pipelined, up to the in-flight limit. */
    REPLICATE,
    /** No entries are sent. The peer receives a snapshot in chunks. */
    SNAPSHOT
  }

  private static final long NEVER = Long.MIN_VALUE;

  private State state = State.PROBE;
  private long match;
  private long next;

  /** The tick of the peer's last response, or {@link #NEVER}. */
  private long lastResponseTick = NEVER;

  /**
   * Whether a request (in PROBE) or a chunk (in SNAPSHOT) is in flight. A heartbeat response clears
   * the flag.
   */
  private boolean waiting;

  private Snapshot sending = Snapshot.bootstrap(Membership.EMPTY);
  private long sentBytes;

  /** The last index of each append request in flight, oldest first. */
  private final ArrayDeque<Long> inflight = new ArrayDeque<>();

  private final int inflightMax;

  Progress(long next, int inflightMax) {
    this.next = next;
    this.inflightMax = inflightMax;
  }

  State state() {
    return state;
  }

  long match() {
    return match;
  }

  long next() {
    return next;
  }

  long lastResponseTick() {
    return lastResponseTick;
  }

  void recordResponse(long nowTick) {
    lastResponseTick = nowTick;
  }

  boolean isPaused() {
    return switch (state) {
      case PROBE -> waiting;
      case REPLICATE -> inflight.size() >= inflightMax;
      case SNAPSHOT -> true;
    };
  }

  void sent(long lastIndex, boolean hasEntries) {
    switch (state) {
      case PROBE -> waiting = true;
      case REPLICATE -> {
        if (hasEntries) {
          next = lastIndex + 1;
          inflight.addLast(lastIndex);
        }
      }
      case SNAPSHOT ->
          throw new IllegalStateException("Cannot send entries while a snapshot is being sent");
    }
  }

  /**
   * Records that the peer has all entries up to the index, and returns whether its match index
   * advanced.
   */
  boolean acknowledged(long index) {
    boolean hasChanged = index > match;
    match = Math.max(match, index);
    next = Math.max(next, index + 1);
    while (!inflight.isEmpty() && inflight.peekFirst() <= index) {
      inflight.removeFirst();
    }
    boolean isSnapshotDone = state == State.SNAPSHOT && match >= sending.position().index();
    if (state == State.PROBE || isSnapshotDone) {
      reset(State.REPLICATE);
    }
    return hasChanged;
  }

  /**
   * Records that the peer's log does not match at {@code rejectedIndex}.
   *
   * <p>A peer that rejects a probe at its match index may run on an old copy of its disk. Its
   * uncommitted acknowledgements are then forgotten. The committed ones remain, so that the next
   * heartbeat makes the peer recover if it lacks them.
   *
   * @return false if the rejection is stale
   */
  boolean rejected(long rejectedIndex, long possibleMatch, long commitIndex) {
    return switch (state) {
      case REPLICATE -> {
        boolean hasChanged = rejectedIndex > match;
        if (hasChanged) {
          next = match + 1;
          reset(State.PROBE);
        }
        yield hasChanged;
      }
      case PROBE -> {
        boolean hasChanged = next - 1 == rejectedIndex;
        if (hasChanged) {
          if (rejectedIndex == match) {
            match = Math.min(match, commitIndex);
          }
          next = Math.max(Math.min(rejectedIndex, possibleMatch + 1), match + 1);
          waiting = false;
        }
        yield hasChanged;
      }
      case SNAPSHOT -> false;
    };
  }

  void gone() {
    lastResponseTick = NEVER;
    if (state == State.REPLICATE) {
      next = match + 1;
      reset(State.PROBE);
    }
  }

  /**
   * Handles a heartbeat response. Requests in flight may have been lost, so one more may be sent.
   */
  void onHeartbeatResponse() {
    waiting = false;
    if (inflight.size() >= inflightMax) {
      inflight.removeFirst();
    }
  }

  void startSnapshot(Snapshot snapshot) {
    reset(State.SNAPSHOT);
    sending = snapshot;
    sentBytes = 0;
  }

  Snapshot sending() {
    return sending;
  }

  long sentBytes() {
    return sentBytes;
  }

  boolean isWaiting() {
    return waiting;
  }

  void chunkSent() {
    waiting = true;
  }

  void chunkReceived(long receivedBytes) {
    sentBytes = receivedBytes;
    waiting = false;
  }

  void checkInvariants(long lastIndex) {
    if (match >= next || match > lastIndex || inflight.size() > inflightMax) {
      throw new IllegalStateException(
          "Invalid progress in state "
              + state
              + ": match "
              + match
              + ", next "
              + next
              + ", last index "
              + lastIndex);
    }
  }

  private void reset(State newState) {
    state = newState;
    waiting = false;
    inflight.clear();
  }
}
