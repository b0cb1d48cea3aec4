/** Handlers for the APIs that manage topics and partition placement, including Metadata. */
@NullMarked
package io.milena.broker.topics;

import org.jspecify.annotations.NullMarked;
