package io.milena.metadata.config.group;

import java.util.List;

/**
 * The configuration of a streams group (KIP-1071).
 *
 * @param assignorName the name of the task assignor
 * @param numStandbyReplicas the number of standby replicas of each task
 * @param initialRebalanceDelayMs how long a new group waits before its first assignment
 * @param rackAwareAssignmentTags the client tags across whose values standby tasks are spread
 * @param taskOffsetIntervalMs the interval at which members report the offsets of their tasks
 * @param acceptableRecoveryLag the lag in offsets up to which a task counts as caught up
 */
public record StreamsGroupConfig(
    MembershipConfig membership,
    String assignorName,
    int numStandbyReplicas,
    int initialRebalanceDelayMs,
    List<String> rackAwareAssignmentTags,
    int taskOffsetIntervalMs,
    long acceptableRecoveryLag) {}
