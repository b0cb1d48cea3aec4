/**
 * Client metrics (KIP-714): the subscriptions that apply to a client, and the metrics that it has
 * pushed.
 */
@NullMarked
package io.milena.broker.telemetry;

import org.jspecify.annotations.NullMarked;
