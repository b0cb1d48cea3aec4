/**
 * Log compaction, which selects the segments to clean, decides which records to retain, and swaps
 * the compacted segments into the log.
 */
@NullMarked
package io.milena.storage.compaction;

import org.jspecify.annotations.NullMarked;
