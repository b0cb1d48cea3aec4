/**
 * The socket layer below Akka HTTP: one selector thread that signals readiness, and one stage per
 * connection that transfers bytes, using {@code transferTo} for segment files.
 */
@NullMarked
package io.milena.http.transport;

import org.jspecify.annotations.NullMarked;
