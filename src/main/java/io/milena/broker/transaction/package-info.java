/**
 * The deterministic core of the transaction coordinator (KIP-98, KIP-360, KIP-447, KIP-890). It
 * tracks the state of each transactional ID and decides which producer may use it.
 */
@NullMarked
package io.milena.broker.transaction;

import org.jspecify.annotations.NullMarked;
