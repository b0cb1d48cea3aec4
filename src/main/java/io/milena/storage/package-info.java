/**
 * The partition log, with appends, reads, segment rolling, retention, truncation and moves between
 * disks. {@link io.milena.storage.PartitionLog} is the entry point. The only subpackage that
 * depends on this package is {@code check}.
 */
@NullMarked
package io.milena.storage;

import org.jspecify.annotations.NullMarked;
