/**
 * Cluster monitoring: the counters that each node reports, their aggregation, and explanations of
 * why something is stalled. This package performs no I/O and reads the time only from an injected
 * clock.
 */
@NullMarked
package io.milena.broker.monitor;

import org.jspecify.annotations.NullMarked;
