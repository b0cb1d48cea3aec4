/**
 * Lets a node discover or bootstrap its cluster, register with it, and detect that it has been
 * removed from it.
 */
@NullMarked
package io.milena.node.joining;

import org.jspecify.annotations.NullMarked;
