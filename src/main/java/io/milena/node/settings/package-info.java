/** Loads and validates the configuration of a node, from files and the command line. */
@NullMarked
package io.milena.node.settings;

import org.jspecify.annotations.NullMarked;
