/**
 * The implementation of a Raft server. The entry point is {@link
 * io.milena.metadata.raft.core.RaftCore}; its input and output types are in the parent package.
 */
@NullMarked
package io.milena.metadata.raft.core;

import org.jspecify.annotations.NullMarked;
