/**
 * Manages a node's data directory and log directories: locking, recovery at startup, and the
 * handling of disk failures.
 */
@NullMarked
package io.milena.node.disks;

import org.jspecify.annotations.NullMarked;
