/** Handlers for the consumer group APIs. */
@NullMarked
package io.milena.wire.handler.groups;

import org.jspecify.annotations.NullMarked;
