/**
 * Detects failed nodes, and keeps Akka's cluster membership in line with the metadata quorum's
 * fencing decisions.
 */
@NullMarked
package io.milena.cluster.fencing;

import org.jspecify.annotations.NullMarked;
