/** The manifest of a log: its events, the state that they produce, and its append-only file. */
@NullMarked
package io.milena.storage.manifest;

import org.jspecify.annotations.NullMarked;
