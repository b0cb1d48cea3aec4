package io.milena.metadata.raft.core;

import io.milena.metadata.raft.HardState;

/**
 * The role of a server that follows a leader or waits for one. Learners always have this role.
 *
 * @param leaderId the leader of this epoch, or {@link HardState#NO_NODE} while it is unknown
 */
record Follower(int leaderId) implements Role {}
