/**
 * The per-partition state of idempotent and transactional producers (KIP-98), and the snapshot
 * files that persist it.
 */
@NullMarked
package io.milena.storage.producer;

import org.jspecify.annotations.NullMarked;
