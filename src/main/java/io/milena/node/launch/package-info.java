/**
 * Launches node processes: {@code milena start}, and the training runs of {@code milena prepare}.
 *
 * <p>This code runs before every node start, so it loads as few classes as possible. In particular,
 * it does not use picocli, a logger or the configuration library unless it needs them.
 */
@NullMarked
package io.milena.node.launch;

import org.jspecify.annotations.NullMarked;
