/** Tiered storage and continuous backup. See docs/internals/tiered-storage.md. */
@NullMarked
package io.milena.tier;

import org.jspecify.annotations.NullMarked;
