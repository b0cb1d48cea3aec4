/**
 * The membership of share groups (KIP-932): heartbeats, the assignment of partitions, and the
 * creation, reset and deletion of share state. The delivery of records is in {@code
 * io.milena.share.partition}.
 */
@NullMarked
package io.milena.share.group;

import org.jspecify.annotations.NullMarked;
