/**
 * The operations that both the CLI and HTTP offer: resetting offsets, measuring lag and diagnosing
 * a cluster. Each is implemented once, and blocks on an interface for which the CLI supplies an
 * Admin client and HTTP supplies the node's own handlers. The CLI and HTTP only parse and format.
 */
@NullMarked
package io.milena.broker.operations;

import org.jspecify.annotations.NullMarked;
