/**
 * Collects the summaries of the replicas' logs for replica sets without a leader, and submits the
 * result of their {@link io.milena.metadata.placement.LogComparison} to the metadata quorum.
 */
@NullMarked
package io.milena.replication.actor.comparison;

import org.jspecify.annotations.NullMarked;
