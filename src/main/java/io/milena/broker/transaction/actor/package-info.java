/** The transaction coordinator of a node, and its producer ID allocator. */
@NullMarked
package io.milena.broker.transaction.actor;

import org.jspecify.annotations.NullMarked;
