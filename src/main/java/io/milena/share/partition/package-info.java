/**
 * The delivery rules of share groups (KIP-932): which record is locked by whom, which records wait
 * for a due time or for their key, and what must be stored. {@link
 * io.milena.share.partition.SharePartition} is the state machine. It uses no I/O, clock or wire
 * protocol type. See docs/internals/share-groups.md.
 */
@NullMarked
package io.milena.share.partition;

import org.jspecify.annotations.NullMarked;
