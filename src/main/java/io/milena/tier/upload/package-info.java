/** Copies the logs that a node leads to the bucket, and applies retention to them. */
@NullMarked
package io.milena.tier.upload;

import org.jspecify.annotations.NullMarked;
