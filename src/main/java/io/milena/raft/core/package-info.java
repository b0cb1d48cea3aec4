/**
 * The rules of one server of a Raft group, behind {@link io.milena.raft.core.RaftCore}; what goes
 * in and comes out is in the package above.
 */
@NullMarked
package io.milena.raft.core;

import org.jspecify.annotations.NullMarked;
