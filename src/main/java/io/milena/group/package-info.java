/**
 * The deterministic core of the group coordinator. It validates requests, returns the records to
 * append, and updates its state by replaying them.
 */
@NullMarked
package io.milena.group;

import org.jspecify.annotations.NullMarked;
