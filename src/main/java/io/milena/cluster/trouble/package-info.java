/** Why partitions do not advance, for people. */
@NullMarked
package io.milena.cluster.trouble;

import org.jspecify.annotations.NullMarked;
