/**
 * The journal of a log directory, with which one sync makes the appends to all of its logs durable.
 * It holds a second copy of the newest batches until their segments are synced, and is read only
 * after a crash. See docs/internals/journal.md.
 */
@NullMarked
package io.milena.storage.journal;

import org.jspecify.annotations.NullMarked;
