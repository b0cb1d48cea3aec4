/** Human-readable explanations of why partitions are stalled. */
@NullMarked
package io.milena.cluster.trouble;

import org.jspecify.annotations.NullMarked;
