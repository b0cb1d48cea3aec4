/** Object stores: S3, and a directory. */
@NullMarked
package io.milena.tier.store;

import org.jspecify.annotations.NullMarked;
