/**
 * The server side of the Kafka protocol over TCP: listeners, event loops, connections and request
 * dispatch. This package and its subpackages know no feature. Features implement the interfaces in
 * {@code handler}.
 */
@NullMarked
package io.milena.network;

import org.jspecify.annotations.NullMarked;
