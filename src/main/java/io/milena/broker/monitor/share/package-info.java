/**
 * The reports about share groups, which the console, the metrics and the CLI list beside those of
 * other groups. Share groups themselves are implemented in {@code io.milena.share}.
 */
@NullMarked
package io.milena.broker.monitor.share;

import org.jspecify.annotations.NullMarked;
