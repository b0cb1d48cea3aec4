/** Handlers for the configuration APIs. */
@NullMarked
package io.milena.broker.configs;

import org.jspecify.annotations.NullMarked;
