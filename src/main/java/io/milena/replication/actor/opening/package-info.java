/**
 * Opens the log of a replica: recovers it, handles the records that it has lost, and fills it from
 * the bucket if its partition is restored.
 */
@NullMarked
package io.milena.replication.actor.opening;

import org.jspecify.annotations.NullMarked;
