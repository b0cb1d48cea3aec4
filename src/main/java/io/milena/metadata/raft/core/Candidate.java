package io.milena.metadata.raft.core;

import java.util.Set;

/**
 * The role of a server that has voted for itself in this epoch and is requesting votes.
 *
 * @param granted the mutable set of nodes that have voted for this server, including itself
 * @param leadershipTransfer whether the previous leader initiated this election
 */
record Candidate(Set<Integer> granted, boolean leadershipTransfer) implements Role {}
