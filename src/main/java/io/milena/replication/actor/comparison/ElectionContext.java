package io.milena.replication.actor.comparison;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * The dependencies of {@link LogElections}.
 *
 * @param peers reads the summaries of other nodes
 * @param absentReplicaWait {@code milena.election.absent-replica-wait}: how long an election that
 *     has a candidate waits for a replica whose node is down, minus the time that the metadata
 *     quorum has waited already
 */
public record ElectionContext(LogSummaries peers, Supplier<Duration> absentReplicaWait) {}
