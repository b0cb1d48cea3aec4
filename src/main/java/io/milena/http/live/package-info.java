/**
 * {@code /live/...}: views of the cluster that move by themselves, for the console. One survey
 * serves all who look; nothing is done while nobody does.
 */
@NullMarked
package io.milena.http.live;

import org.jspecify.annotations.NullMarked;
