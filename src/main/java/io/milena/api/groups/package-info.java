/** Handlers for the consumer group APIs. */
@NullMarked
package io.milena.api.groups;

import org.jspecify.annotations.NullMarked;
