/**
 * Kafka's broker MBeans, and a read-only JMX port. No class of this package is loaded unless JMX is
 * enabled.
 */
@NullMarked
package io.milena.broker.monitor.jmx;

import org.jspecify.annotations.NullMarked;
