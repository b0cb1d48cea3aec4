package io.milena.metadata.raft;

import java.util.Arrays;

/**
 * A durable snapshot that replaces the log up to and including its position (Raft, section 7).
 *
 * @param position the last entry that the snapshot includes
 * @param membership the membership in effect at that position
 * @param data the serialized state of the state machine. It is opaque to Raft, must not be
 *     modified, and stays in memory for as long as a follower may need it.
 */
@SuppressWarnings("ArrayRecordComponent") // bulk data, never modified
public record Snapshot(LogPosition position, Membership membership, byte[] data) {

  /** Returns the empty snapshot that the initial voters of a quorum start with. */
  public static Snapshot bootstrap(Membership membership) {
    return new Snapshot(LogPosition.START, membership, new byte[0]);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Snapshot snapshot
        && position.equals(snapshot.position)
        && membership.equals(snapshot.membership)
        && Arrays.equals(data, snapshot.data);
  }

  @Override
  public int hashCode() {
    return position.hashCode();
  }

  @Override
  public String toString() {
    return "Snapshot[" + position + ", " + membership + ", " + data.length + " bytes]";
  }
}
