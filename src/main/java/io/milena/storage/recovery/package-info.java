/**
 * Log recovery after a crash, which scans for torn and corrupt batches and lets readers skip them.
 */
@NullMarked
package io.milena.storage.recovery;

import org.jspecify.annotations.NullMarked;
