package io.milena.metadata.raft.core;

import java.util.Set;

/**
 * The role of a server that checks whether it could win an election, without disrupting the other
 * servers (thesis, section 9.6).
 *
 * @param granted the mutable set of nodes that would vote for this server, including itself
 */
record PreCandidate(Set<Integer> granted) implements Role {}
