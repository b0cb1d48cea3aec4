/** The transaction coordinator of a node, and its producer ID allocator. */
@NullMarked
package io.milena.transaction.actor;

import org.jspecify.annotations.NullMarked;
