/** Inter-node APIs for monitoring the cluster: node statistics and consumer group lag. */
@NullMarked
package io.milena.broker.monitor.report;

import org.jspecify.annotations.NullMarked;
