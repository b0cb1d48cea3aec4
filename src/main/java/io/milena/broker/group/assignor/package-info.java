/**
 * The server-side assignors of consumer groups (KIP-848), which compute the partitions that each
 * member should own.
 */
@NullMarked
package io.milena.broker.group.assignor;

import org.jspecify.annotations.NullMarked;
