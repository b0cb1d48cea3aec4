/** Serves segment files and record batches over HTTP, directly from the page cache. */
@NullMarked
package io.milena.http.segments;

import org.jspecify.annotations.NullMarked;
