/**
 * Serves the web console's files, from {@code src/main/console}, and its session information. The
 * pages use the same endpoints as any other client.
 */
@NullMarked
package io.milena.http.console;

import org.jspecify.annotations.NullMarked;
