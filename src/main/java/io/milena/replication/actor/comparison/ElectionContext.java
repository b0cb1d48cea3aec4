package io.milena.replication.actor.comparison;

import java.time.Duration;

/**
 * The dependencies of {@link LogElections}.
 *
 * @param peers reads the summaries of other nodes
 * @param absentReplicaWait {@code milena.election.absent-replica-wait}: how long an election that
 *     has a candidate waits for a replica whose node is down
 */
public record ElectionContext(LogSummaries peers, Duration absentReplicaWait) {}
