/**
 * The pipelines of Kafka Connect, for the console and for scripts. The node only reads and writes
 * the topics of {@link io.milena.pipeline.message}, by the client's rights: it has no class of
 * Connect, and connects to no worker.
 */
@NullMarked
package io.milena.http.pipelines;

import org.jspecify.annotations.NullMarked;
