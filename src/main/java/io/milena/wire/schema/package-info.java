/**
 * A node's part in the schema registry, with an HTTP port or without. It follows the topic {@code
 * _schemas} from the first need on and answers from memory. Whoever is asked for a change decides
 * it, and the leader of the topic appends it if the log has not grown meanwhile: no id is given out
 * twice.
 */
@NullMarked
package io.milena.wire.schema;

import org.jspecify.annotations.NullMarked;
