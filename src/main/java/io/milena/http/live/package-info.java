/**
 * The {@code /live/...} endpoints: automatically updating views of the cluster for the console. One
 * snapshot serves all viewers, and no work is done while there are none.
 */
@NullMarked
package io.milena.http.live;

import org.jspecify.annotations.NullMarked;
