/** Typed, immutable views of the effective configuration of consumer, share and streams groups. */
@NullMarked
package io.milena.metadata.config.group;

import org.jspecify.annotations.NullMarked;
