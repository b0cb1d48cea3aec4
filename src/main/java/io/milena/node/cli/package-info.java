/**
 * The entry point of the {@code milena} command, and the commands that need the classes of a node.
 * {@code bin/milena} launches {@link Main}, except for {@code start}, where it launches {@link
 * io.milena.node.launch.Launcher}.
 */
@NullMarked
package io.milena.node.cli;

import org.jspecify.annotations.NullMarked;
