/**
 * The {@code cluster} command, which shows nodes, the metadata quorum, leaders, and unhealthy
 * partitions.
 */
@NullMarked
package io.milena.cli.cluster;

import org.jspecify.annotations.NullMarked;
