/**
 * The values that consumers and operators exchange with a share group (KIP-932): acquisitions,
 * acknowledgements, failures, counts, and the headers that control delivery. They are independent
 * of the wire protocol. See docs/internals/share-groups.md.
 */
@NullMarked
package io.milena.share;

import org.jspecify.annotations.NullMarked;
