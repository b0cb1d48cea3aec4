/**
 * The configurations of topics, nodes and groups: their definitions, defaults and limits, and the
 * resolution of effective values.
 */
@NullMarked
package io.milena.metadata.config;

import org.jspecify.annotations.NullMarked;
