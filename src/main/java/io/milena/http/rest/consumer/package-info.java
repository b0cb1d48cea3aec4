/** The consumer instances of the v2 API of Confluent's REST Proxy. */
@NullMarked
package io.milena.http.rest.consumer;

import org.jspecify.annotations.NullMarked;
