/**
 * Runs the share-partitions that this node leads. {@link io.milena.share.actor.SharePartitions} is
 * the entry point, and uses no request or response type. See docs/internals/share-groups.md.
 */
@NullMarked
package io.milena.share.actor;

import org.jspecify.annotations.NullMarked;
