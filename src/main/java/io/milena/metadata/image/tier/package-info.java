/** The metadata of tiered storage, which determines the objects in the bucket that are valid. */
@NullMarked
package io.milena.metadata.image.tier;

import org.jspecify.annotations.NullMarked;
