/** Assembles a node from its components, and starts and stops them in the right order. */
@NullMarked
package io.milena.node;

import org.jspecify.annotations.NullMarked;
