/**
 * Kafka Connect: pipelines, their commands and HTTP endpoints, and the code that runs in a worker.
 * See docs/guides/connect.md.
 */
@NullMarked
package io.milena.connect;

import org.jspecify.annotations.NullMarked;
