/** Serves the records in the bucket from a cache on the local disk. */
@NullMarked
package io.milena.tier.read;

import org.jspecify.annotations.NullMarked;
