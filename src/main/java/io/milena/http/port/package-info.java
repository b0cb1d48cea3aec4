/**
 * The HTTP port put together: the way of a request to its endpoint, and the endpoints that tell of
 * the node itself.
 */
@NullMarked
package io.milena.http.port;

import org.jspecify.annotations.NullMarked;
