/**
 * Keeps the topics of a Debezium source equal to its tables. One mechanism serves {@code TRUNCATE},
 * a new snapshot and a repair: a {@link io.milena.connect.copy.source.Sweep} writes tombstones for
 * the keys that have not been written again.
 */
@NullMarked
package io.milena.connect.copy.source;

import org.jspecify.annotations.NullMarked;
