/**
 * The rules that consumer groups (KIP-848) and streams groups (KIP-1071) have in common: sessions,
 * static members, epochs, and the steps in which a member moves towards its target assignment.
 *
 * <p>The classes are generic in the unit of assignment. Their documentation calls it a partition,
 * although it is a task in a streams group. Share groups (KIP-932) have no static members and
 * revoke nothing, so they use only the sessions and the record of the target epoch.
 */
@NullMarked
package io.milena.broker.group.heartbeat;

import org.jspecify.annotations.NullMarked;
