/**
 * The replication protocol of a partition: leader and follower progress, the high watermark, ISR
 * management and divergence detection.
 */
@NullMarked
package io.milena.replication;

import org.jspecify.annotations.NullMarked;
