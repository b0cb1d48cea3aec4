/**
 * The node's side of the schema registry, which works with or without an HTTP listener. From its
 * first use, it tails the {@code _schemas} topic and serves queries from memory. The node that
 * receives a change computes it, and the topic's leader appends it only if the log has not grown
 * meanwhile, so no schema ID is assigned twice.
 */
@NullMarked
package io.milena.schema.store;

import org.jspecify.annotations.NullMarked;
