/** Decides which nodes are alive, and which of them are voters of the metadata quorum. */
@NullMarked
package io.milena.metadata.membership;

import org.jspecify.annotations.NullMarked;
