/** Inter-node APIs for monitoring the cluster: node statistics and consumer group lag. */
@NullMarked
package io.milena.monitor.report;

import org.jspecify.annotations.NullMarked;
