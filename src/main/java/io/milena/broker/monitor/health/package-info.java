/** Human-readable explanations of why partitions are stalled. */
@NullMarked
package io.milena.broker.monitor.health;

import org.jspecify.annotations.NullMarked;
