/** The layout of the bucket and the formats of its objects. */
@NullMarked
package io.milena.tier.format;

import org.jspecify.annotations.NullMarked;
