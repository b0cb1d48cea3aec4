/**
 * The replication protocol of a partition: the roles of a replica, the progress of followers, the
 * high watermark, ISR management and divergence detection.
 */
@NullMarked
package io.milena.replication;

import org.jspecify.annotations.NullMarked;
