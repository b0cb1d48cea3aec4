/**
 * The classic group protocol (JoinGroup, SyncGroup, Heartbeat and LeaveGroup), in which all members
 * rejoin for each rebalance and one of them computes the assignment.
 */
@NullMarked
package io.milena.broker.group.classic;

import org.jspecify.annotations.NullMarked;
