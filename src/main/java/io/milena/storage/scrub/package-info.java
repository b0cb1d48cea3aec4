/**
 * Verifies the segments of an open log, and repairs corrupt batches in place from other replicas.
 * {@link io.milena.storage.scrub.LogScrub} is the entry point, and {@link
 * io.milena.storage.scrub.RepairRules} decides which bytes may be overwritten.
 */
@NullMarked
package io.milena.storage.scrub;

import org.jspecify.annotations.NullMarked;
