/** The commands that help to diagnose a node: log levels and the debug bundle. */
@NullMarked
package io.milena.node.debug;

import org.jspecify.annotations.NullMarked;
