/** Shortens the startup time of a node with cacheable classes and warm-up requests. */
@NullMarked
package io.milena.node.caching;

import org.jspecify.annotations.NullMarked;
