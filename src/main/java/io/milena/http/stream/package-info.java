/**
 * Streams topics as Server-Sent Events, NDJSON or WebSocket messages, with backpressure all the way
 * to the log.
 */
@NullMarked
package io.milena.http.stream;

import org.jspecify.annotations.NullMarked;
