/** Delivers records received over HTTP to the Produce handler. */
@NullMarked
package io.milena.http.produce;

import org.jspecify.annotations.NullMarked;
