package io.milena.metadata.raft.core;

import java.util.Set;

/**
 * The role of a server that checks whether it could win an election, without disrupting the other
 * servers (thesis, section 9.6).
 *
 * @param granted the mutable set of nodes that would vote for this server, including itself
 * @param votes the mutable set of {@link Candidate#granted} if this server's election in the
 *     current epoch has timed out, and otherwise empty. Votes from slow disks can still win it.
 */
record PreCandidate(Set<Integer> granted, Set<Integer> votes) implements Role {}
