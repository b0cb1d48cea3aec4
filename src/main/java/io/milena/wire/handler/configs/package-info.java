/** Handlers for the configuration APIs. */
@NullMarked
package io.milena.wire.handler.configs;

import org.jspecify.annotations.NullMarked;
