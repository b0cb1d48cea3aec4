/**
 * Segment files and their indexes on disk. This package writes them, looks up offsets and
 * timestamps, provides file regions for zero-copy transfer, and defines the view that readers use.
 */
@NullMarked
package io.milena.storage.segment;

import org.jspecify.annotations.NullMarked;
