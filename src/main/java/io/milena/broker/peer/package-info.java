/** Calls to the Kafka APIs of this and other nodes, and batching of such calls. */
@NullMarked
package io.milena.broker.peer;

import org.jspecify.annotations.NullMarked;
