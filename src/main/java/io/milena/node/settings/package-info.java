/**
 * Loads a node's configuration from files and the command line, and derives the settings of each
 * component from it.
 */
@NullMarked
package io.milena.node.settings;

import org.jspecify.annotations.NullMarked;
