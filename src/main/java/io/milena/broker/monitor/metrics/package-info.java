/**
 * The figures that Kafka reports for a broker, collected on request for JMX and for {@code
 * /metrics}.
 */
@NullMarked
package io.milena.broker.monitor.metrics;

import org.jspecify.annotations.NullMarked;
