/**
 * The Kafka APIs and the coordinators behind them. The subpackages are grouped by subject. This
 * package has the utilities that all request handlers share: leader lookup, policies and
 * asynchronous waiting.
 */
@NullMarked
package io.milena.broker;

import org.jspecify.annotations.NullMarked;
