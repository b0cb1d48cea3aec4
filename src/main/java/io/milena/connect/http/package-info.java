/**
 * The HTTP API for Kafka Connect pipelines, used by the console and by scripts. The node only reads
 * and writes the topics of {@link io.milena.connect.pipeline.message}, with the client's
 * permissions. It loads no Connect classes and does not connect to workers.
 */
@NullMarked
package io.milena.connect.http;

import org.jspecify.annotations.NullMarked;
