/**
 * The replicas of a node together: their logs are opened, given roles, cleaned, moved and removed
 * as the metadata says.
 */
@NullMarked
package io.milena.replication.actor;

import org.jspecify.annotations.NullMarked;
