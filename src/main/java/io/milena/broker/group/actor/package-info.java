/**
 * The group coordinator, which runs one actor per consumer group on the leader of the {@code
 * __consumer_offsets} partition that stores the group.
 */
@NullMarked
package io.milena.broker.group.actor;

import org.jspecify.annotations.NullMarked;
