/**
 * The built-in retention, which counts from the append and waits for the readers of a partition,
 * and the lifetime of committed offsets. See docs/internals/storage.md.
 */
@NullMarked
package io.milena.broker.retention;

import org.jspecify.annotations.NullMarked;
