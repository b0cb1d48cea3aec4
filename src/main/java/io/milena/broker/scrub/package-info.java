/** The inter-node APIs for repairing corrupt batches, and for starting and observing a scrub. */
@NullMarked
package io.milena.broker.scrub;

import org.jspecify.annotations.NullMarked;
