/** The sizes of a node's thread pools, and utilities that let many threads work at once. */
@NullMarked
package io.milena.common.threads;

import org.jspecify.annotations.NullMarked;
