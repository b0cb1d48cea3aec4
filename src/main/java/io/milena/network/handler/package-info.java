/**
 * The interfaces between the network layer and request handlers: what a handler implements, and
 * what it can learn about a request and its connection.
 */
@NullMarked
package io.milena.network.handler;

import org.jspecify.annotations.NullMarked;
