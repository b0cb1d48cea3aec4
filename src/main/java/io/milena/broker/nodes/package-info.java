/**
 * Handlers for the Kafka and inter-node APIs that concern the cluster, its nodes and their disks.
 */
@NullMarked
package io.milena.broker.nodes;

import org.jspecify.annotations.NullMarked;
