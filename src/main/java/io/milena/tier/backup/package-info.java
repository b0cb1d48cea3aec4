/**
 * Restore points: writing them, restoring from them, and deleting the objects that they no longer
 * need.
 */
@NullMarked
package io.milena.tier.backup;

import org.jspecify.annotations.NullMarked;
