/** Handlers for the consumer group APIs. */
@NullMarked
package io.milena.broker.group.api;

import org.jspecify.annotations.NullMarked;
