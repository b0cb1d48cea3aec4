package io.milena.replication;

/**
 * The position that a follower reports with each fetch. It may only be passed to {@link
 * Replica#onFollowerPosition} after {@link Divergence} has matched it against a view of the leader
 * in {@code leaderEpoch}, because the offsets of a diverged log are meaningless.
 *
 * @param nodeId the follower's node ID
 * @param nodeEpoch the epoch of the follower's registration; positions from earlier incarnations of
 *     the node are ignored
 * @param leaderEpoch the leader epoch in which it follows
 * @param checkedStartOffset see {@link ReplicaView#checkedStartOffset}
 * @param justifiedStartOffset see {@link io.milena.storage.segment.LogView#justifiedStartOffset}
 * @param logEndOffset the follower's log end offset
 * @param durableEndOffset the exclusive end of the records that the follower acknowledges as
 *     durable under its durability mode; at most {@code logEndOffset}
 * @param nowNanos the monotonic time on the leader's node at which the position arrived
 */
public record FollowerPosition(
    int nodeId,
    long nodeEpoch,
    int leaderEpoch,
    long checkedStartOffset,
    long justifiedStartOffset,
    long logEndOffset,
    long durableEndOffset,
    long nowNanos) {}
