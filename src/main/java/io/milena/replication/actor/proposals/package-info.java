/**
 * Sends the metadata quorum what a node knows about its replicas: changes of the ISRs that it
 * leads, logs that are offline or usable again, and disputes with leaders.
 */
@NullMarked
package io.milena.replication.actor.proposals;

import org.jspecify.annotations.NullMarked;
