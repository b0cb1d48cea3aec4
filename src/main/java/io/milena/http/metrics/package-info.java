/** The Prometheus metrics of a node; docs/reference/metrics.md lists their names. */
@NullMarked
package io.milena.http.metrics;

import org.jspecify.annotations.NullMarked;
