/**
 * The placement of replicas and leaders: automatic assignment, preferred leaders and load
 * balancing.
 */
@NullMarked
package io.milena.metadata.placement;

import org.jspecify.annotations.NullMarked;
