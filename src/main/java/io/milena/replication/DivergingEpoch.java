package io.milena.replication;

/**
 * The point up to which a leader's log may match a follower's (KIP-595, KIP-320). This is the
 * largest epoch in the leader's history that does not exceed the follower's latest epoch.
 *
 * @param leaderEpoch that epoch, or -1 if the leader has none
 * @param endOffset the exclusive end offset of that epoch in the leader's log
 */
public record DivergingEpoch(int leaderEpoch, long endOffset) {}
