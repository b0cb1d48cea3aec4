/** Shortens the startup time of a node with warm-up requests. */
@NullMarked
package io.milena.node.warmup;

import org.jspecify.annotations.NullMarked;
