/**
 * The partition log, with appends, reads, segment rolling, retention, truncation and moves between
 * disks. {@link io.milena.log.PartitionLog} is the entry point. The only subpackage that depends on
 * this package is {@code check}.
 */
@NullMarked
package io.milena.log;

import org.jspecify.annotations.NullMarked;
