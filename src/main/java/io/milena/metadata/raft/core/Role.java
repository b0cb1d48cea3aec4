package io.milena.metadata.raft.core;

/** The current role of a server, together with the state specific to that role. */
sealed interface Role permits Follower, PreCandidate, Candidate, Leader {}
