/** Shortens the startup time of a node with warm-up requests. */
@NullMarked
package io.milena.node.caching;

import org.jspecify.annotations.NullMarked;
