/**
 * The planner that moves replicas between nodes: to a new node, off a disk that is filling up, and
 * off a node that is being removed. It is a pure function of the metadata image and the disk usage.
 */
@NullMarked
package io.milena.metadata.balance;

import org.jspecify.annotations.NullMarked;
