/**
 * Manages the replicas of a node. It opens, compacts, moves and removes their logs and assigns
 * their roles, according to the metadata.
 */
@NullMarked
package io.milena.replication.actor;

import org.jspecify.annotations.NullMarked;
