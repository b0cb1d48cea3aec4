/**
 * The actors of the metadata quorum, which connect Raft to storage and the network, and publish the
 * metadata image on each node.
 */
@NullMarked
package io.milena.metadata.actor;

import org.jspecify.annotations.NullMarked;
