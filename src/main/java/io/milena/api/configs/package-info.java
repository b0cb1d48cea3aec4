/** Handlers for the configuration APIs. */
@NullMarked
package io.milena.api.configs;

import org.jspecify.annotations.NullMarked;
