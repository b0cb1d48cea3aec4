package io.milena.metadata.config.group;

/**
 * The settings that consumer, share and streams groups have in common.
 *
 * @param sessionTimeoutMs the time without heartbeats after which a member is removed
 * @param heartbeatIntervalMs the interval between the heartbeats of a member
 * @param isHeartbeatIntervalExplicit whether the interval is set for the group or the node. If it
 *     is not, the coordinator may ask for shorter intervals.
 * @param assignmentIntervalMs the minimum time between two assignments
 * @param maxSize the maximum number of members
 */
public record MembershipConfig(
    int sessionTimeoutMs,
    int heartbeatIntervalMs,
    boolean isHeartbeatIntervalExplicit,
    int assignmentIntervalMs,
    int maxSize) {}
