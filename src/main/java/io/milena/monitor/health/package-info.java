/** Human-readable explanations of why partitions are stalled. */
@NullMarked
package io.milena.monitor.health;

import org.jspecify.annotations.NullMarked;
