/**
 * The assembly of the HTTP port: request routing, and the endpoints that report on the node itself.
 */
@NullMarked
package io.milena.http.port;

import org.jspecify.annotations.NullMarked;
