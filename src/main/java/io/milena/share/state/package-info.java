/**
 * The durable state of share-partitions (KIP-932): the state machine of the share state
 * coordinator, its records in {@code __share_group_state}, and the interface through which a node
 * uses it.
 */
@NullMarked
package io.milena.share.state;

import org.jspecify.annotations.NullMarked;
